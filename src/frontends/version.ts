/** The Redis version that the RESP frontend reports to clients and scripts. */
export { REDIS_VERSION } from '../protocol/redis-version.ts'
