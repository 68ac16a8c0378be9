/* SPDX-License-Identifier: Apache-2.0 */
/* The release and commit of this build, such as "1.2.3+1a2b3c4d" (deploy/version). It is shown
 * to administrators, other nodes and authenticated clusters. Clients get PRESENCED_RELEASE,
 * which has no commit.
 *
 * The definition is generated, and only programs link it (deploy/cmake/version.cmake). Layers
 * receive it as an argument, so that a commit relinks no unit test.
 *
 * Immutable; threads: any. */
#pragma once

/* The most that nodes of every release accept, with the NUL. */
enum { BUILD_VERSION_SIZE = 64 };

extern const char build_version[];
