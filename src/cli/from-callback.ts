/** Promise adapter for the callback-style functions of the lower layers. */
import { asCallback, type Callback } from '../storage/disk.ts'

export function fromCallback<T = void>(start: (done: Callback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    start(asCallback<T>((error, value) => (error === null ? resolve(value) : reject(error))))
  })
}
