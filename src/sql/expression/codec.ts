/**
 * Expression codec, for write plans and table definitions. The format must never change.
 *
 *   1 value: type, index u32      2 column: type, number u32      3 constant: type, value
 *   4 call: type, function u32, count u32, arguments
 */

import { assert, unreachable } from '../../lib/assert.ts'
import type { ByteReader } from '../../lib/byte-reader.ts'
import type { ByteWriter } from '../../lib/byte-writer.ts'
import { SqlFailure } from '../errors/failure.ts'
import { functionOf } from '../functions/function-table.ts'
import { readType, writeType } from '../types/type-codec.ts'
import { readValue, writeValue } from '../types/value-codec.ts'
import type { Expression } from './expression.ts'

const KINDS = { value: 1, column: 2, constant: 3, call: 4 } as const

/**
 * Nothing deeper or larger is encoded, so that replicas can decode every write plan. Otherwise they would crash on it,
 * and again at every restart. This depth takes half of Node's stack.
 */
const MAX_DEPTH = 1_200
const MAX_NODES = 1 << 20

/** Throws SqlFailure when `expression` is too large. */
export function writeExpression(writer: ByteWriter, expression: Expression): void {
  new ExpressionWriter(writer).write(expression, 0)
}

class ExpressionWriter {
  readonly #writer: ByteWriter
  #nodes = 0

  constructor(writer: ByteWriter) {
    this.#writer = writer
  }

  write(expression: Expression, depth: number): void {
    if (depth > MAX_DEPTH || ++this.#nodes > MAX_NODES)
      throw new SqlFailure('PROGRAM_TOO_LARGE', [`${MAX_NODES}`])
    const writer = this.#writer
    const { kind, type } = expression
    writer.u8(KINDS[kind])
    writeType(writer, type)
    if (kind === 'value') writer.u32(expression.index)
    else if (kind === 'column') writer.u32(expression.column)
    else if (kind === 'constant') writeValue(writer, expression.value)
    else {
      writer.u32(expression.function)
      writer.u32(expression.args.length)
      for (const arg of expression.args) this.write(arg, depth + 1)
    }
  }
}

export function readExpression(reader: ByteReader): Expression {
  return new ExpressionReader(reader).read(0)
}

class ExpressionReader {
  readonly #reader: ByteReader
  #nodes = 0

  constructor(reader: ByteReader) {
    this.#reader = reader
  }

  read(depth: number): Expression {
    assert(depth <= MAX_DEPTH && ++this.#nodes <= MAX_NODES, 'A stored expression exceeds the size limit')
    const kind = this.#reader.u8()
    const type = readType(this.#reader)
    switch (kind) {
      case KINDS.value:
        return { kind: 'value', type, index: this.#reader.u32() }
      case KINDS.column:
        return { kind: 'column', type, column: this.#reader.u32() }
      case KINDS.constant:
        return { kind: 'constant', type, value: readValue(this.#reader) }
      case KINDS.call: {
        const { number } = functionOf(this.#reader.u32())
        const count = this.#reader.u32()
        const args: Expression[] = []
        while (args.length < count) args.push(this.read(depth + 1))
        return { kind: 'call', type, function: number, args }
      }
      default:
        return unreachable(kind as never, 'expression kind')
    }
  }
}
