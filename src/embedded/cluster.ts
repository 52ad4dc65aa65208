/** Embedded cluster: starts, watches and ends the child processes of one call of open(). */
import { KvorumError } from '../client/index.ts'
import type { ListeningReport, ReadinessReport, StartRequest } from '../server/embedded-protocol.ts'
import { type ChildExit, type ChildOptions, NodeChild } from './child.ts'
import type { EmbeddedLayout } from './layout.ts'
import { eventually, within } from './waiting.ts'

export interface EmbeddedClusterOptions extends Omit<ChildOptions, 'temporary'> {
  readonly timeoutMs: number
  /** Called when a node that had started exits although the host did not ask it to. */
  readonly onExit: (index: number, exit: ChildExit) => void
}

export class EmbeddedCluster {
  readonly #layout: EmbeddedLayout
  readonly #options: EmbeddedClusterOptions
  /** The latest process of each node. */
  readonly #children: NodeChild[] = []
  /** A process without a node. It removes the temporary directory if the host dies while every node is down. */
  #cleaner: NodeChild | null = null
  /** The nodes are members of a cluster that others run, so their readiness does not depend on this host. */
  #isPartial = false
  #isClosed = false

  constructor(layout: EmbeddedLayout, options: EmbeddedClusterOptions) {
    this.#layout = layout
    this.#options = options
  }

  /** The process id of a node, or null while it is down. */
  pidOf(index: number): number | null {
    const child = this.#children[index]
    return child?.exit === null ? (child.pid ?? null) : null
  }

  /** Starts all nodes. */
  async open(): Promise<ListeningReport[]> {
    const reports = await Promise.all(
      this.#layout.starts.map((_, index) => this.#listening(this.#launch(index))),
    )
    this.#isPartial = reports.length === 1 && reports.some(({ hasCluster }) => hasCluster)
    if (!this.#isPartial) await this.#ready(this.#children, this.#children[0])
    return reports
  }

  /** Starts a node unless it is running. It can become ready only if a majority runs. */
  async start(index: number): Promise<void> {
    let child = this.#children[index] as NodeChild
    if (child.isEnding && child.exit === null) await child.end('stop')
    this.#requireOpen()
    child = this.#children[index] as NodeChild
    if (child.exit !== null) child = this.#launch(index)
    await this.#listening(child)
    if (!this.#isPartial && 2 * this.#running.length > this.#children.length) await this.#ready([child])
  }

  async end(index: number, how: 'stop' | 'kill'): Promise<void> {
    const ended = this.#children[index]?.end(how)
    this.#ensureCleanup()
    await ended
  }

  /** Waits until every running node is ready. */
  async ready(): Promise<void> {
    this.#requireOpen()
    if (this.#running.length === 0) throw new KvorumError('UNREACHABLE', 'No node is running')
    await this.#ready(this.#running)
  }

  /** Waits for a leader, and returns its name. A node of this host must confirm that it leads. */
  async leader(names: readonly string[]): Promise<string> {
    const leader = await eventually(this.#options.timeoutMs, async () => {
      this.#requireOpen()
      const statuses = await Promise.all(this.#running.map((child) => child.status()))
      const term = Math.max(...statuses.map((status) => status?.term ?? 0))
      const knows = (status: ReadinessReport | null): boolean =>
        status?.ready === true &&
        status.term === term &&
        status.leader !== '' &&
        (status.leader === status.name || !names.includes(status.leader))
      return statuses.find(knows)?.leader ?? null
    })
    if (leader !== null) return leader
    throw this.#timeout(
      `No leader was elected (${this.#running.length} of ${names.length} nodes are running)`,
    )
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.all([...this.#children, this.#cleaner].map((child) => child?.end('close')))
    await this.#layout.release()
  }

  get #running(): NodeChild[] {
    return this.#children.filter((child) => child.exit === null && !child.isEnding)
  }

  #ensureCleanup(): void {
    const { temporary } = this.#layout
    if (this.#isClosed || temporary === null || this.#running.length > 0) return
    this.#cleaner ??= new NodeChild('cleaner', { ...this.#options, temporary })
  }

  #launch(index: number): NodeChild {
    const child = new NodeChild('node', { ...this.#options, temporary: this.#layout.temporary })
    this.#children[index] = child
    child.send(this.#layout.starts[index] as StartRequest)
    let hasListened = false
    void child.listening.then(() => {
      hasListened = true
    })
    void child.exited.then((exit) => {
      if (!hasListened || child.isEnding) return
      this.#ensureCleanup()
      this.#options.onExit(index, exit)
    })
    return child
  }

  async #listening(child: NodeChild): Promise<ListeningReport> {
    const result = await within(this.#options.timeoutMs, Promise.race([child.exited, child.listening]))
    if (result !== null && 'kind' in result) return result
    if (result !== null) throw this.#failure(result)
    await child.end('kill')
    throw this.#timeout('The node has not opened its ports')
  }

  /** A `candidate` campaigns as soon as it reaches a majority. */
  async #ready(children: readonly NodeChild[], candidate?: NodeChild): Promise<void> {
    let reasons: string[] = []
    const isReady = await eventually(this.#options.timeoutMs, async () => {
      for (const { exit } of children) if (exit !== null) throw this.#failure(exit)
      const statuses = await Promise.all(children.map((child) => child.status()))
      if (statuses[0]?.quorum && statuses[0].leader === '') candidate?.send({ kind: 'campaign' })
      reasons = statuses.flatMap((status) => {
        if (status === null) return ['a node does not respond']
        return status.ready ? [] : [`${status.name}: ${status.reasons.join(', ')}`]
      })
      return reasons.length === 0 || null
    })
    if (isReady === null) throw this.#timeout(`The cluster is not ready (${reasons.join('; ')})`)
  }

  #failure({ reason, code, signal }: ChildExit): KvorumError {
    // After close(), the exit is no failure of the node.
    this.#requireOpen()
    return new KvorumError('START_FAILED', reason, { details: { code, signal } })
  }

  #timeout(what: string): KvorumError {
    return new KvorumError('TIMEOUT', `${what} after ${this.#options.timeoutMs} ms`, { retryable: true })
  }

  #requireOpen(): void {
    if (this.#isClosed) throw new KvorumError('CLOSED', 'The embedded server is closed')
  }
}
