/** Both ends of a forwarded listing (M26). Its snapshot stays on the target for as long as its tunnel is open. */

import type { Listing, ListingPage, PageOptions } from '../../api/listing.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import type { Clock } from '../../lib/clock.ts'
import { decodeItem, encodeItem } from '../../protocol/kv-reply.ts'
import type { Tunnel } from '../../transport/tunnel.ts'

type PageDone = Parameters<Listing['page']>[1]

export function remoteListing(
  tunnel: Tunnel,
  clock: Clock,
  { revision, timeMs }: Pick<Listing, 'revision' | 'timeMs'>,
): Listing {
  const pending = new Map<number, PageDone>()
  let pages = 0
  let isOver = false
  const endIfIdle = (): void => {
    if (isOver && pending.size === 0) tunnel.end()
  }
  tunnel.onMessage((message) => {
    const reader = new ByteReader(message)
    const number = reader.u32()
    const done = pending.get(number)
    pending.delete(number)
    endIfIdle()
    done?.((reader.text() as '' | 'gone' | 'damaged') || readPage(reader))
  })
  tunnel.onClose(() => {
    isOver = true
    for (const done of pending.values()) done('gone')
  })
  return {
    revision,
    timeMs,
    page({ from, to, reverse, limit, maxBytes, keysOnly, withLeaseEnds }, done) {
      if (isOver) return clock.defer(() => done('gone'))
      const writer = new ByteWriter()
      pending.set(++pages, done)
      writer.u32(pages)
      writer.text(JSON.stringify({ reverse, limit, maxBytes, keysOnly, withLeaseEnds }))
      writer.bytes(from)
      writeBound(writer, to)
      tunnel.send([writer.finish()])
    },
    release() {
      isOver = true
      endIfIdle()
    },
  }
}

export function serveListing(tunnel: Tunnel, listing: Listing): void {
  tunnel.onClose(() => listing.release())
  tunnel.onMessage((message) => {
    const reader = new ByteReader(message)
    const writer = new ByteWriter()
    writer.u32(reader.u32())
    const options = {
      ...(JSON.parse(reader.text()) as PageOptions),
      from: reader.bytes(),
      to: readBound(reader),
    }
    listing.page(options, (page) => {
      writer.text(typeof page === 'string' ? page : '')
      if (typeof page !== 'string') writePage(writer, page)
      tunnel.send([writer.finish()])
    })
  })
}

function writePage(writer: ByteWriter, { entries, next }: ListingPage): void {
  writer.list(entries, ({ key, item }) => {
    writer.bytes(key)
    encodeItem(writer, item)
  })
  writeBound(writer, next)
}

function readPage(reader: ByteReader): ListingPage {
  return {
    entries: reader.list(() => ({ key: reader.bytes(), item: decodeItem(reader) })),
    next: readBound(reader),
  }
}

function writeBound(writer: ByteWriter, key: Buffer | null): void {
  writer.list(key === null ? [] : [key], (bytes) => writer.bytes(bytes))
}

/** The result is a copy, because a cursor must not keep its whole page in memory. */
function readBound(reader: ByteReader): Buffer | null {
  return reader.list(() => Buffer.from(reader.bytes()))[0] ?? null
}
