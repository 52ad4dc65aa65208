/** Replaces node-socket.ts in bundles for browsers, through the `browser` field of package.json. */
import type { OpenWire } from './wire.ts'

export const openNodeSocket: OpenWire | undefined = undefined
