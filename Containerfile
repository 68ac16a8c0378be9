# SPDX-License-Identifier: Apache-2.0
# The container image; see docs/start/containers.md.
#   docker build -f Containerfile -t localhost/presenced .
ARG BASE=docker.io/library/debian:13-slim

# Compiles as ./deploy/demo does, and installs into /out. It can also run ./tests/run.
# A release replaces this stage with the files of its package (deploy/container/build).
FROM ${BASE} AS build
RUN . /etc/os-release; case "$ID $VERSION_ID" in "debian 12" | "debian 13") ;; \
    *) echo "BASE must be Debian 12 or 13, not $PRETTY_NAME" >&2; exit 1 ;; esac
ENV LANG=C.UTF-8 PATH=/src/build/toolchain/bin:/usr/sbin:/usr/bin
WORKDIR /src
COPY .python-version pyproject.toml ./
COPY deploy/packages deploy/toolchain deploy/conda deploy/conda_install.py deploy/libraft deploy/
RUN deploy/packages compile && apt-get clean && deploy/libraft build/libraft
# Only what the compiler reads, so that other changes keep the next layer.
COPY CMakeLists.txt CMakePresets.json ./
COPY deploy/version deploy/
COPY deploy/cmake deploy/cmake
COPY docs/man docs/man
COPY base base
COPY proto proto
COPY replication replication
COPY cluster cluster
COPY admin admin
COPY node node
RUN cmake --preset release && cmake --build --preset release --target presenced presencectl
COPY . .
RUN DESTDIR=/out cmake --install build/release --strip >/dev/null && \
    install -m 644 deploy/debian/copyright /out/usr/share/doc/presenced/

FROM ${BASE}
RUN . /etc/os-release; case "$ID $VERSION_ID" in "debian 12" | "debian 13") ;; \
    *) echo "BASE must be Debian 12 or 13, not $PRETTY_NAME" >&2; exit 1 ;; esac
# A set of deploy/packages. `trial` adds the load balancer of compose.yaml.
ARG PACKAGES=image
COPY deploy/packages /tmp/
# The user's ID is fixed, so that a host can give it files. No program can gain privileges.
RUN /tmp/packages "$PACKAGES" && apt-get clean && \
    rm -rf /tmp/packages /var/lib/apt/lists/* /var/log/* && \
    find /usr -type f -perm /6000 -exec chmod ug-s {} + && \
    echo presenced:x:5222: >>/etc/group && \
    echo presenced:x:5222:5222::/var/lib/presenced:/usr/sbin/nologin >>/etc/passwd && \
    install -d -o 5222 -g 5222 -m 750 /var/lib/presenced /var/backups/presenced /run/presenced
COPY --from=build /out/usr /usr
COPY deploy/container/node.yaml deploy/container/trial-haproxy.cfg /etc/presenced/
COPY deploy/container/entrypoint /usr/local/bin/presenced-entrypoint
COPY deploy/container/trial /usr/local/bin/presenced-trial
COPY deploy/trial_host.sh /usr/local/lib/presenced-trial-host.sh
RUN chmod -R u=rwX,go=rX /etc/presenced /usr/local/bin /usr/local/lib && \
    ! ldd /usr/bin/presenced /usr/bin/presencectl /usr/libexec/presenced/* | grep 'not found'

LABEL org.opencontainers.image.title=presenced
ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin LANG=C.UTF-8 TMPDIR=/tmp \
    PRESENCECTL_NODE=/var/lib/presenced/run/admin.sock
USER 5222:5222
VOLUME /var/lib/presenced
EXPOSE 5222 5223 5443 5061 5063 5269 5270 6972 7400 7500 8083 8443 9443
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s --retries=3 \
    CMD ["curl", "--silent", "--show-error", "--fail-with-body", "--insecure", "--noproxy", "*", \
         "--config", "/var/lib/presenced/health.curl"]
ENTRYPOINT ["/usr/local/bin/presenced-entrypoint"]
CMD []
