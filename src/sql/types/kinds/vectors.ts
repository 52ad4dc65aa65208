/** Descriptors of EMBEDDING and of pgvector's `vector` and `halfvec`. */

import { HALFVEC_LEVEL } from '../../../engine/history/versions.ts'
import { unreachable } from '../../../lib/assert.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { TypeDescriptor } from '../descriptor.ts'
import { realText, singleText } from '../double.ts'
import {
  checkDeclaredLength,
  readVector,
  readVectorBytes,
  VECTOR_DIMENSIONS_MAX,
  vectorBytes,
  vectorText,
} from '../postgres/vector.ts'
import type { PgvectorKind, PlainType } from '../sql-type.ts'

const NUMBERS = { row: 'embedding', key: 'embedding', parquet: 'embedding', isLong: true } as const

/** A JSON array of numbers. */
function embeddingText(value: Float32Array): string {
  return `[${Array.from(value, singleText).join(',')}]`
}

/** In `postgres` it appears as real[], which supplies its input function and its binary form. */
export const embedding: TypeDescriptor<Float32Array> = {
  ...NUMBERS,
  number: 19,
  catalog: [],
  classic: { dataType: 'Embedding', names: ['embedding'] },
  text: (value) => `{${Array.from(value, realText).join(',')}}`,
  readText: (_text, { kind }) => unreachable(kind as never, 'input function'),
  classicText: embeddingText,
  json: embeddingText,
}

function pgvectorType(
  kind: PgvectorKind,
): Omit<TypeDescriptor<Float32Array, PlainType>, 'number' | 'catalog'> {
  return {
    ...NUMBERS,
    lacks: 'min and max',
    extension: 'vector',
    storage: 'e',
    text: vectorText,
    readText: (text) => readVector(text, kind),
    binary: (value) => vectorBytes(value, kind),
    readBinary: (bytes) => readVectorBytes(bytes, kind),
    modifiers({ parameters: [dimensions = 0], at }) {
      if (dimensions >= 1 && dimensions <= VECTOR_DIMENSIONS_MAX) return [dimensions]
      const rule = dimensions < 1 ? 'must be at least 1' : `cannot exceed ${VECTOR_DIMENSIONS_MAX}`
      throw new SqlFailure('INVALID_ARGUMENT', [`dimensions for type ${kind} ${rule}`], at)
    },
    fit: (value, { modifiers }) => checkDeclaredLength(value, modifiers?.[0] ?? 0),
  }
}

export const vector: TypeDescriptor<Float32Array, PlainType> = {
  ...pgvectorType('vector'),
  number: 29,
  catalog: [{ name: 'vector', oid: 8000, arrayOid: 8001, category: 'U' }],
  castsTo: { halfvec: 'implicit' },
}

export const halfvec: TypeDescriptor<Float32Array, PlainType> = {
  ...pgvectorType('halfvec'),
  number: 67,
  catalog: [{ name: 'halfvec', oid: 8022, arrayOid: 8023, category: 'U', level: HALFVEC_LEVEL }],
  row: 'halves',
  castsTo: { vector: 'assignment' },
}
