/**
 * Cluster versions, called engine levels in identifiers (R7): the behavior that all binaries of a cluster share.
 * Anything that an older node would not understand, or would execute differently, belongs to a version: command codes,
 * changes in what a command does, and new formats of the saved state and of tables. A cluster is at one version, and a
 * committed entry raises it once every member supports the next. engine/level.ts says which this binary supports.
 *
 * A release has one constant. The next release makes it the minimum, deletes its gates at the gateway, and moves it to
 * engine/history/versions.ts, because apply keeps its gates forever.
 */

/**
 * The minimum cluster version, which is that of the previous release. A binary that supports less is refused at the
 * handshake, and a group serves nothing until it has applied this version. Only old data has a lower one.
 */
export const MINIMUM_LEVEL = 18

/** 19: everything in this release that an older node would execute differently. CHANGELOG.md says what users gain. */
export const RELEASE_19_LEVEL = 19
