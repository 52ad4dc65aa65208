/** The Redis version that the RESP frontend implements. Clients and scripts use it to decide what they may send. */
export const REDIS_VERSION = '7.4.0'
