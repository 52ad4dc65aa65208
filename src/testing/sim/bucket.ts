/** Simulated S3 bucket, whose requests a test can delay or fail. */
import { DestinationError } from '../../storage/backup/destination-error.ts'
import type { Callback } from '../../storage/disk.ts'
import type { ObjectStore, TaggedObject } from '../../storage/object-store.ts'
import type { SimProcess } from './process.ts'

const LATENCY_MS = 5

/** Decides what happens to a request, such as 'n1 put app/items/batch-0.parquet'. */
export type BucketFault = (request: string) => 'hold' | 'fail' | null

export class SimBucket {
  readonly objects = new Map<string, TaggedObject>()
  /** Requests that have been sent and have not reached the bucket. */
  readonly held: (() => void)[] = []
  fault: BucketFault = () => null
  #writes = 0

  /** The sorted names of the objects below a directory, relative to it. */
  namesIn(folder: string): string[] {
    const names = [...this.objects.keys()].filter((name) => name.startsWith(`${folder}/`))
    return names.map((name) => name.slice(folder.length + 1)).sort()
  }

  /** Ends all faults, and delivers the held requests. */
  heal(): void {
    this.fault = () => null
    for (const deliver of this.held.splice(0)) deliver()
  }

  /** A node's connection to the bucket. */
  connect(process: SimProcess, node: string, location: string): ObjectStore {
    const { objects } = this
    const send = <T>(request: string, done: Callback<T>, perform: () => T | Error): void => {
      const fault = this.fault(`${node} ${request}`)
      const deliver = (): void => {
        const result = fault === 'fail' ? new DestinationError('UNREACHABLE', 'No response') : perform()
        process.schedule(LATENCY_MS, 'S3 response', () =>
          result instanceof Error ? done(result, undefined) : done(null, result),
        )
      }
      if (fault === 'hold') this.held.push(deliver)
      else process.schedule(LATENCY_MS, 'S3 request', deliver)
    }
    const write = (name: string, bytes: Buffer): undefined => {
      objects.set(name, { bytes, tag: String(++this.#writes) })
    }
    return {
      location,
      list: (folder, done) =>
        send(`list ${folder}`, done, () => [
          ...new Set(this.namesIn(folder).map((name) => name.replace(/\/.*/, ''))),
        ]),
      get: (name, done) => send(`get ${name}`, done, () => objects.get(name) ?? null),
      put: (name, bytes, done) => send(`put ${name}`, done, () => write(name, bytes)),
      swap: (name, tag, bytes, done) =>
        send(`swap ${name}`, done, () =>
          (objects.get(name)?.tag ?? null) === tag
            ? write(name, bytes)
            : new DestinationError('CONFLICT', name),
        ),
      remove: (name, done) => send(`remove ${name}`, done, () => void objects.delete(name)),
    }
  }
}
