/** The id of the one Raft group that a node has today. Only node/ knows this: all other layers are given a group. */
export const DEFAULT_GROUP = 0
