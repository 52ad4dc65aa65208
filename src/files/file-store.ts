/** FileStore: the node's implementation of FileService. It paces the chunks of all uploads and authorizes downloads. */

import { type Actor, actorOf, isUnchanged, missingActorCode } from '../api/actor.ts'
import { errorOf } from '../api/command-error.ts'
import type { ExecuteOptions } from '../api/execute.ts'
import type {
  ExportRequest,
  FileRequest,
  FileService,
  Upload,
  UploadPreview,
  UsableParts,
} from '../api/files.ts'
import type { OwnCommand } from '../api/group.ts'
import type { Random } from '../lib/random.ts'
import { redactFailure } from '../query/authorization.ts'
import { denialNoteOf, type Impersonation, impersonation, lookUpImpersonated } from '../query/execute-as.ts'
import type { QueryHost } from '../query/host.ts'
import { withGrants } from '../query/privileges/holders.ts'
import { authorizeAccess } from '../query/privileges/object-access.ts'
import { refuseUnderPolicies } from '../query/privileges/row-security.ts'
import { findTable } from '../sql/binder/find-table.ts'
import { requestEnvironment } from '../sql/environment.ts'
import { SqlFailure } from '../sql/errors/failure.ts'
import type { TableDefinition } from '../sql/schema/definition.ts'
import { FILE_ID_DIGITS } from '../sql/types/file-ref.ts'
import { FileHomes, type OpenDone, refusal } from './file-homes.ts'
import { openStoredFile } from './file-reader.ts'
import { StagedUpload, type UploadHost, type WriteDone } from './upload.ts'
import { findUsableParts } from './usable-parts.ts'

/** However many uploads a node has, its other writes wait for at most this many chunks. */
const CHUNKS_IN_FLIGHT = 4
const LOWEST_ID = 10n ** BigInt(FILE_ID_DIGITS - 1)

interface QueuedChunk {
  readonly group: number
  readonly command: OwnCommand
  readonly isWanted: () => boolean
  readonly done: WriteDone
}

export class FileStore implements FileService {
  readonly #host: QueryHost
  readonly #homes: FileHomes
  readonly #uploads: UploadHost
  readonly #queue: QueuedChunk[] = []
  /** The group of each chunk that is unanswered. */
  readonly #inFlight: number[] = []

  constructor(host: QueryHost, random: Random) {
    this.#host = host
    this.#homes = new FileHomes(host)
    this.#uploads = {
      submit: (group, command) => this.#homes.submit(group, command, () => {}),
      clock: host.clock,
      newId: () => `${LOWEST_ID + (BigInt(`0x${random.bytes(16).toString('hex')}`) % (9n * LOWEST_ID))}`,
      sendChunk: (group, command, isWanted, done) => {
        this.#queue.push({ group, command, isWanted, done })
        this.#sendChunks()
      },
    }
  }

  get hasForwardedWork(): boolean {
    return this.#homes.served > 0
  }

  upload(): Upload {
    return new StagedUpload(this.#uploads)
  }

  usableParts(preview: UploadPreview, options: ExecuteOptions, done: (usable: UsableParts) => void): void {
    findUsableParts(this.#host, preview, options, (usable) => this.#host.clock.defer(() => done(usable)))
  }

  #sendChunks(): void {
    while (this.#inFlight.length < CHUNKS_IN_FLIGHT) {
      const chunk = this.#takeChunk()
      if (chunk === undefined) return
      if (!chunk.isWanted()) continue
      this.#inFlight.push(chunk.group)
      this.#homes.submit(chunk.group, chunk.command, (error) => {
        this.#inFlight.splice(this.#inFlight.indexOf(chunk.group), 1)
        this.#sendChunks()
        chunk.done(error)
      })
    }
  }

  /** With shards, no group gets all slots, so one without a leader does not stop the others. */
  #takeChunk(): QueuedChunk | undefined {
    const sent = this.#inFlight
    const isLast = this.#host.hosts.hasShards && sent.length === CHUNKS_IN_FLIGHT - 1
    const at = this.#queue.findIndex(({ group }) => !isLast || sent.some((other) => other !== group))
    return at < 0 ? undefined : this.#queue.splice(at, 1)[0]
  }

  open(request: FileRequest, given: ExecuteOptions, done: OpenDone): void {
    const { group, clock, accounts } = this.#host
    const options: ExecuteOptions = { ...given, consistency: 'linearizable' }
    const { user, address = '' } = request
    const answer: OpenDone = (file) => clock.defer(() => done(file))
    group.readBarrier(options, (code) => {
      const caller = actorOf(options.principal)
      if (code !== null || caller === null)
        return answer(refusal(code ?? missingActorCode(options.principal)))
      lookUpImpersonated(this.#host, user === undefined ? [] : [user], caller, options, (targets, error) => {
        if (error !== null) return answer(error)
        let reader: Impersonation
        let table: TableDefinition
        try {
          reader =
            user === undefined
              ? { actor: caller, note: null, subject: null }
              : impersonation(user, caller, targets, address)
          table = this.#readableTable(request, caller)
        } catch (thrown) {
          const denial = errorOf(
            this.#host,
            thrown instanceof SqlFailure ? redactFailure(caller, thrown) : thrown,
          )
          const note = denialNoteOf(denial, options, address)
          return note === null ? answer(denial) : accounts.audit(note, options, () => answer(denial))
        }
        this.#openInHome(table, reader.actor.owner, options, request.id, (file) => {
          if (!isUnchanged(caller, options.principal)) return this.open(request, options, done)
          if (reader.note === null) return answer(file)
          accounts.audit(
            reader.note,
            options,
            (lost) => answer(lost === null ? file : refusal(lost)),
            reader.subject,
          )
        })
      })
    })
  }

  /** The meta group has passed its read barrier, and a shard needs its own. */
  #openInHome(
    table: TableDefinition,
    owner: string,
    options: ExecuteOptions,
    id: string,
    done: OpenDone,
  ): void {
    const home = this.#host.hosts.idOfTable(table, owner)
    const { group } = this.#host
    if (home === group.id) openStoredFile(group, table, owner, id, done)
    else this.#homes.open({ table: table.oid ?? 0, owner, id }, options, done)
  }

  /** Only its owner can read an archive: no role gives access to the exports of others. */
  openExport({ user, id }: ExportRequest, options: ExecuteOptions, done: OpenDone): void {
    const { group, clock } = this.#host
    const answer: OpenDone = (file) => clock.defer(() => done(file))
    group.readBarrier({ ...options, consistency: 'linearizable' }, (code) => {
      const caller = actorOf(options.principal)
      if (code !== null || caller === null)
        return answer(refusal(code ?? missingActorCode(options.principal)))
      if (caller.user !== user) return answer({ kind: 'sql', failure: new SqlFailure('FOREIGN_EXPORT') })
      this.#homes.open({ table: null, owner: caller.owner, id }, options, answer)
    })
  }

  /** Throws SqlFailure. */
  #readableTable(request: FileRequest, caller: Actor): TableDefinition {
    const { namespace, table: name, user } = request
    const { tables, engineLevel } = this.#host.group.state
    const environment = requestEnvironment(request, namespace, engineLevel)
    const table = findTable(tables.definitions, namespace, { namespace: '', name, at: -1 }, [], environment)
    const { definitions } = tables
    const actor = withGrants(caller, definitions)
    authorizeAccess(actor, definitions, table, { use: 'read' }, -1)
    refuseUnderPolicies({ actor, definitions }, table, 'downloading files is')
    if (user !== undefined && table.kind === 'shared')
      throw new SqlFailure('SHARED_AS_USER', [`${table.namespace}:${table.name}`])
    return table
  }
}
