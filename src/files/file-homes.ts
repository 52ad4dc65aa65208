/**
 * FileHomes (M26): access to the group that stores a file, on this node or through a tunnel. The caller has authorized
 * it. Each chunk finds its own way and leaves no state on its target, so a transfer outlasts the move of a replica.
 */

import type { ExecuteOptions } from '../api/execute.ts'
import type { FileReader } from '../api/files.ts'
import type { OwnCommand } from '../api/group.ts'
import type { AcceptedTunnel } from '../api/shard-tunnels.ts'
import { clusterError, type StatementError } from '../api/sql.ts'
import { ByteReader } from '../lib/byte-reader.ts'
import { ByteWriter } from '../lib/byte-writer.ts'
import type { ErrorCode } from '../protocol/errors.ts'
import { OK_REPLY } from '../protocol/reply.ts'
import { isUnavailable } from '../query/forwarding/destination.ts'
import { linearizableInShard, type QueryHost } from '../query/host.ts'
import { readStatementError, writeStatementError } from '../query/results/tunnel-codec.ts'
import { absentShard } from '../query/runtime/outcome.ts'
import { errorOfReply } from '../query/runtime/write-errors.ts'
import { SqlFailure } from '../sql/errors/failure.ts'
import { type FileRef, fileRefText, parseFileRef } from '../sql/types/file-ref.ts'
import { openStoredFile } from './file-reader.ts'
import { openExport } from './open-export.ts'
import type { WriteDone } from './upload.ts'

const SERVICE = 'files'
const ATTEMPTS = 3
/** A target holds a chunk for each call. Beyond this number, calls wait for their turn. */
const READS_MAX = 64
const EMPTY = Buffer.alloc(0)

export type OpenDone = (file: FileReader | StatementError) => void
type CallDone = (answer: Buffer | StatementError) => void

interface FileAddress {
  /** The OID of a sharded table; null for the archive of an export. */
  readonly table: number | null
  readonly owner: string
  readonly id: string
}

/** A command, or a read. Without an offset, the answer to a read is the file's reference. */
type FileCall = { readonly code: number } | (FileAddress & { readonly offset?: number })

export class FileHomes {
  /** The calls of other nodes that are in progress. */
  served = 0
  readonly #host: QueryHost
  readonly #waiting: (() => void)[] = []
  #reads = 0

  constructor(host: QueryHost) {
    this.#host = host
    host.tunnels.serve(SERVICE, (accepted) => this.#serve(accepted))
  }

  /** `done` is called asynchronously. */
  submit(group: number, command: OwnCommand, done: WriteDone): void {
    const forward = (): void =>
      this.#call(group, { code: command.code }, command.args, (answer) =>
        done(Buffer.isBuffer(answer) ? null : answer),
      )
    if (!this.#serves(group)) return forward()
    this.#submitHere(group, command, (error) =>
      isUnavailable(error) && !this.#serves(group) ? forward() : done(error),
    )
  }

  open(address: FileAddress, options: ExecuteOptions, done: OpenDone): void {
    const group = this.#host.hosts.idOfOwner(address.owner)
    const forward = (): void =>
      this.#call(group, address, [], (answer) =>
        done(
          Buffer.isBuffer(answer) ? this.#readerOf(group, address, parseFileRef(`${answer}`), null) : answer,
        ),
      )
    if (!this.#serves(group)) return forward()
    this.#openHere(group, address, options, (file) => {
      if ('ref' in file) done(this.#readerOf(group, address, file.ref, file))
      else if (this.#serves(group)) done(file)
      else forward()
    })
  }

  #serves(group: number): boolean {
    return this.#host.shardMap.localState(group) === 'serving'
  }

  #readerOf(group: number, address: FileAddress, ref: FileRef, local: FileReader | null): FileReader {
    const { hosts, clock } = this.#host
    const replica = hosts.get(group)
    const read: FileReader['read'] = (offset, done) => {
      if (local !== null && hosts.get(group) === replica)
        return local.read(offset, (bytes) =>
          hosts.get(group) === replica ? done(bytes) : read(offset, done),
        )
      if (offset >= ref.size) return clock.defer(() => done(null))
      this.#call(group, { ...address, offset }, [], (answer) => {
        const isGone = !Buffer.isBuffer(answer) && answer.kind === 'sql'
        done(isGone ? { kind: 'sql', failure: new SqlFailure('FILE_REMOVED', [ref.name]) } : answer)
      })
    }
    return { ref, read }
  }

  #submitHere(group: number, command: OwnCommand, done: WriteDone): void {
    const { hosts, clock } = this.#host
    hosts.require(group).group.submit(command, ({ error, reply }) => {
      const failure = error !== null ? refusal(error) : reply.equals(OK_REPLY) ? null : errorOfReply(reply)
      clock.defer(() => (failure === null ? done(null) : hosts.explain(failure, done)))
    })
  }

  #openHere(id: number, address: FileAddress, options: ExecuteOptions, done: OpenDone): void {
    const host = this.#host.hosts.serving(id)
    if (host === undefined) return done(absentShard(id))
    const { group } = host
    group.readBarrier(linearizableInShard(options), (code) => {
      if (code !== null) return done(refusal(code))
      if (address.table === null) return openExport(host, address.owner, address.id, options.deadlineMs, done)
      const table = group.state.tables.definitions.tableByOid(address.table)
      if (table === null) done({ kind: 'sql', failure: new SqlFailure('FILE_NOT_FOUND') })
      else openStoredFile(group, table, address.owner, address.id, done)
    })
  }

  #call(shard: number, call: FileCall, args: readonly Buffer[], done: CallDone, attempt = 1): void {
    const { group, tunnels, clock } = this.#host
    const options = group.ownReadOptions('linearizable')
    // The replica may have come here since the transfer began.
    if (this.#serves(shard))
      return this.#perform(shard, call, args, options, (answer) => clock.defer(() => done(answer)))
    const writer = new ByteWriter()
    writer.text(JSON.stringify(call))
    writer.list(args, (arg) => writer.bytes(arg))
    const request = { shard, service: SERVICE, payload: [writer.finish()], isRepeatable: !('code' in call) }
    const retry = (error: StatementError): void =>
      isUnavailable(error) && attempt < ATTEMPTS
        ? this.#call(shard, call, args, done, attempt + 1)
        : done(error)
    tunnels.call(request, options, (answer) => {
      if ('kind' in answer) {
        // All other nodes have been tried, unless one of them has stalled until the deadline.
        const mayRetry = this.#serves(shard) || clock.monotonicMs() >= options.deadlineMs
        return (mayRetry ? retry : done)({ ...answer, effect: 'none' })
      }
      const reader = new ByteReader(answer.message)
      if (reader.u8() === 1) done(reader.rest())
      else retry(readStatementError(reader))
    })
  }

  /** Each sender paces its own uploads, so only reads need a queue here. */
  #serve({ tunnel, shard, payload, options }: AcceptedTunnel): void {
    const reader = new ByteReader(payload)
    const call = JSON.parse(reader.text()) as FileCall
    const args = reader.list(() => reader.bytes())
    const perform = (): void =>
      this.#perform(shard, call, args, options, (answer) => {
        const writer = new ByteWriter()
        writer.u8(Number(Buffer.isBuffer(answer)))
        if (!Buffer.isBuffer(answer)) writeStatementError(writer, answer)
        tunnel.send([writer.finish(), Buffer.isBuffer(answer) ? answer : EMPTY])
        tunnel.end()
      })
    this.served++
    tunnel.onClose(() => this.served--)
    if (!('offset' in call)) return perform()
    this.#waiting.push(() => {
      if (options.session.closed) return
      this.#reads++
      tunnel.onClose(() => {
        this.#reads--
        this.#startReads()
      })
      perform()
    })
    this.#startReads()
  }

  #startReads(): void {
    while (this.#reads < READS_MAX && this.#waiting.length > 0) this.#waiting.shift()?.()
  }

  #perform(
    shard: number,
    call: FileCall,
    args: readonly Buffer[],
    options: ExecuteOptions,
    done: CallDone,
  ): void {
    if ('code' in call)
      return this.#submitHere(shard, { code: call.code, args }, (error) => done(error ?? EMPTY))
    this.#openHere(shard, call, options, (file) => {
      if (!('ref' in file)) done(file)
      else if (call.offset === undefined) done(Buffer.from(fileRefText(file.ref)))
      else file.read(call.offset, (bytes) => done(bytes ?? EMPTY))
    })
  }
}

/** Whatever became of a chunk or a read, no row has changed. */
export function refusal(code: ErrorCode): StatementError {
  return { ...clusterError(code), effect: 'none' }
}
