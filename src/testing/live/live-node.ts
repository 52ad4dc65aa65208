/** Live query fixture: one node without a cluster. */

import assert from 'node:assert/strict'
import { type ExecuteOptions, ROOT } from '../../api/execute.ts'
import type { LiveRequest, LiveSubscription } from '../../api/live.ts'
import type { FakeExecutor, FakeExecutorOptions } from '../frontends/fake-executor.ts'
import { SqlNode } from '../queries/sql-node.ts'
import { LiveQueryMirror } from './mirror.ts'

export class LiveNode {
  readonly #node: SqlNode

  constructor(options: FakeExecutorOptions = {}) {
    this.#node = new SqlNode(options)
  }

  get executor(): FakeExecutor {
    return this.#node.executor
  }

  options(): ExecuteOptions {
    return this.#node.options()
  }

  principalOf(name: string): ReturnType<SqlNode['principalOf']> {
    return this.#node.principalOf(name)
  }

  rows(text: string): ReturnType<SqlNode['rows']> {
    return this.#node.rows(text)
  }

  answer(...request: Parameters<SqlNode['answer']>): ReturnType<SqlNode['answer']> {
    return this.#node.answer(...request)
  }

  subscribe(
    sql: string,
    mirror: LiveQueryMirror,
    options: Partial<LiveRequest> = {},
    principal = ROOT,
  ): LiveSubscription {
    const request = {
      id: 's1',
      connection: 'c1',
      sql,
      from: null,
      lastRows: null,
      batchRows: 1_000,
      ...options,
    }
    const session = this.executor.openSession()
    const asked = {
      session,
      consistency: 'linearizable',
      deadlineMs: Number.POSITIVE_INFINITY,
      principal,
    } as const
    return this.executor.live.open(request, asked, mirror)
  }

  /** Subscribes and waits for the initial rows or an error. */
  async subscribed(
    sql: string,
    options: Partial<LiveRequest> = {},
    principal = ROOT,
  ): Promise<LiveQueryMirror> {
    const mirror = new LiveQueryMirror()
    this.subscribe(sql, mirror, options, principal)
    await until(() => mirror.isComplete || mirror.error !== null)
    return mirror
  }
}

export async function until(condition: () => boolean): Promise<void> {
  for (let turns = 0; !condition(); turns++) {
    assert(turns < 10_000, 'it does not come')
    await new Promise(setImmediate)
  }
}
