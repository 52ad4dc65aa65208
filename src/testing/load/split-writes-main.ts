/** processes/node-main.js with an injected bug: every socket write is split in two. */
import { Socket } from 'node:net'
import { patch } from '../patch.ts'

patch(
  Socket.prototype,
  '_write',
  (write) =>
    function (this: Socket, bytes: unknown, encoding, done) {
      if (!Buffer.isBuffer(bytes) || bytes.length < 2) return write.call(this, bytes, encoding, done)
      write.call(this, bytes.subarray(0, 1), encoding, (error) => {
        if (error) done(error)
        else write.call(this, bytes.subarray(1), encoding, done)
      })
    },
)
await import(import.meta.resolve('../processes/node-main.js'))
