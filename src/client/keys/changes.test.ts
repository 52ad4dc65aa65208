/** Tests of a watch that fails over during its initial listing, a window too short to hit with real nodes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Link } from '../link/link.ts'
import { Subscriptions } from '../link/subscriptions.ts'
import { changesOf } from './changes.ts'

test('what the later part of a listing has shown is not told once more, and nothing else is left out', async () => {
  const put = (key: string, revision: number): string =>
    JSON.stringify({ id: `${revision}-0`, event: 'put', revision, key })
  const asked: string[] = []
  const fetch = async (url: string): Promise<Response> => {
    asked.push(url)
    if (url.includes('cursor=')) throw new Error('lost')
    if (url.includes('/v1/watch'))
      return new Response(`${[put('a', 6), put('b', 7), put('b', 9)].join('\n')}\n`)
    if (url.includes('start='))
      return Response.json({ items: [{ key: 'b', revision: 7 }], revision: 8, next_cursor: null })
    return Response.json({ items: [{ key: 'a', revision: 1 }], revision: 5, next_cursor: 'more' })
  }
  const seen: string[] = []
  const link = new Link({ addresses: ['http://node.invalid'], fetch })
  for await (const { key, revision } of changesOf(link, new Subscriptions(link), { initial: true }).changes) {
    if (seen.push(`${key}@${revision}`) === 4) break
  }
  assert.deepEqual(seen, ['a@1', 'b@7', 'a@6', 'b@9'])
  assert.match(asked.at(-1) ?? '', /after=5\b/)
})
