#!/usr/bin/env node
/** `kalam-cli`: the `kvorum` executable under the name that KalamDB's users know. */
import { fileURLToPath } from 'node:url'

process.argv[1] = fileURLToPath(import.meta.url)
await import('./kvorum.js')
