/** The lease of an interactive SQL transaction over HTTP. Every request of the transaction renews it. */

/** The node rolls back after this long without a request. */
export const TRANSACTION_LEASE_MS = 30_000
/** How often a client sends an empty request. */
export const TRANSACTION_RENEW_MS = 10_000
