/** Helper that writes and commits a small backup object in one call. */
import type { Callback } from '../disk.ts'
import type { BackupTarget } from './types.ts'

export function writeObject(target: BackupTarget, name: string, bytes: Buffer, done: Callback): void {
  target.write(name, (error, writer) => {
    if (error !== null) return done(error)
    writer.append(bytes, (failure) => {
      if (failure !== null) writer.abort(() => done(failure))
      else writer.commit(done)
    })
  })
}
