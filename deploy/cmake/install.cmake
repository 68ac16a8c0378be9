# SPDX-License-Identifier: Apache-2.0
# The manual pages, and everything that `cmake --install` and the Debian package install.
include(GNUInstallDirs)
find_program(SCDOC scdoc REQUIRED)
file(GLOB manuals CONFIGURE_DEPENDS docs/man/*.scd)
foreach(source ${manuals})
    string(REGEX REPLACE ".*/(.*)\\.scd$" "\\1" page ${source})
    string(REGEX REPLACE ".*\\." "" section ${page})
    set(out ${PROJECT_BINARY_DIR}/man/${page})
    add_custom_command(OUTPUT ${out} DEPENDS ${source} VERBATIM
                       COMMAND sh -c "'${SCDOC}' <'${source}' >'${out}'")
    list(APPEND pages ${out})
    install(FILES ${out} DESTINATION ${CMAKE_INSTALL_MANDIR}/man${section})
endforeach()
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/man)
add_custom_target(manuals ALL DEPENDS ${pages})
add_dependencies(presencectl manuals) # building the two programs is enough for an installation

install(TARGETS presenced presencectl)
install(TARGETS presenced-saml DESTINATION libexec/presenced) # where presenced looks for it
install(FILES deploy/systemd/presenced.sysusers DESTINATION lib/sysusers.d RENAME presenced.conf)
install(FILES deploy/systemd/presenced.tmpfiles DESTINATION lib/tmpfiles.d RENAME presenced.conf)
install(DIRECTORY proto/rpc/presenced proto/rpc/grpc DESTINATION share/presenced/proto)
install(FILES deploy/monitoring/alerts.yaml deploy/monitoring/dashboard.json
        DESTINATION share/presenced/monitoring)
install(FILES ${PRESENCED_RAFT_DIR}/LICENSE DESTINATION share/doc/presenced RENAME LICENSE.libraft)
install(DIRECTORY deploy/examples deploy/fail2ban DESTINATION share/presenced)

# Installs the output of a command. It runs at installation, when the prefix is known.
function(install_output path command)
    install(CODE "
        set(path \"\${CMAKE_INSTALL_PREFIX}/${path}\")
        message(STATUS \"Installing: \$ENV{DESTDIR}\${path}\")
        cmake_path(GET path PARENT_PATH folder)
        file(INSTALL DESTINATION \"\${folder}\" TYPE DIRECTORY FILES \"\")
        execute_process(COMMAND ${command} OUTPUT_FILE \"\$ENV{DESTDIR}\${path}\"
                        COMMAND_ERROR_IS_FATAL ANY)
        file(CHMOD \"\$ENV{DESTDIR}\${path}\"
             PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
        list(APPEND CMAKE_INSTALL_MANIFEST_FILES \"\${path}\")")
endfunction()
install_output(lib/systemd/system/presenced@.service
               "sed \"s|=/usr/bin/|=\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_BINDIR}/|\"
                \"${PROJECT_SOURCE_DIR}/deploy/systemd/presenced@.service\"")
set(completion "\"$<TARGET_FILE:presencectl>\" completion")
install_output(share/bash-completion/completions/presencectl "${completion} bash")
install_output(share/zsh/vendor-completions/_presencectl "${completion} zsh")
install_output(share/fish/vendor_completions.d/presencectl.fish "${completion} fish")

# The manual's pages of the admin API are generated from this file.
set(openapi share/presenced/openapi.json)
install_output(${openapi} "\"$<TARGET_FILE:presenced>\" --print-openapi")
install(CODE "
    set(folder \"\${CMAKE_INSTALL_PREFIX}/share/doc/presenced\")
    message(STATUS \"Installing: \$ENV{DESTDIR}\${folder}\")
    execute_process(COMMAND \"${python_program}\" -B
                            \"${PROJECT_SOURCE_DIR}/deploy/manual/install.py\"
                            \"\$ENV{DESTDIR}\${folder}\"
                            \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${openapi}\"
                    OUTPUT_VARIABLE pages OUTPUT_STRIP_TRAILING_WHITESPACE
                    COMMAND_ERROR_IS_FATAL ANY)
    string(REPLACE \"\\n\" \";\" pages \"\${pages}\")
    list(TRANSFORM pages PREPEND \"\${folder}/\")
    list(APPEND CMAKE_INSTALL_MANIFEST_FILES \${pages})")
