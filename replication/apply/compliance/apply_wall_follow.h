/* SPDX-License-Identifier: Apache-2.0 */
/* The effects of changed walls and teams (apply_wall.h): rooms store their sides, occupants
 * leave the rooms of the other side, and peers learn the users' teams. */
#pragma once

struct apply;

/* Call at the end of each command. */
void apply_wall_follow(struct apply *a);

/* Checks further rooms after a change of the walls. One entry checks a bounded number; a room
 * that is used earlier is checked then (apply_occupant_wall_check()). */
void apply_wall_follow_rooms(struct apply *a);
