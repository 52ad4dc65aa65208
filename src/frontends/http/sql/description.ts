/** OpenAPI description of /v1/api/sql, for /openapi.json and /docs. */
import type { ApiContent, JsonSchema, RouteDoc } from '../v1/api.ts'
import { consistency, idempotencyKey, minRevision } from '../v1/parameters.ts'

const text: JsonSchema = { type: 'string' }
const count: JsonSchema = { type: 'integer', minimum: 0 }

function object(properties: Readonly<Record<string, JsonSchema>>, required: readonly string[]): JsonSchema {
  return { type: 'object', properties, required }
}

const column = object({ name: text, data_type: {}, index: count, flags: { type: 'array', items: text } }, [
  'name',
  'data_type',
  'index',
])
const result = object(
  {
    schema: { type: 'array', items: column },
    rows: { type: 'array', items: { type: 'array' } },
    row_count: count,
    message: text,
    as_user: text,
  },
  ['row_count', 'as_user'],
)
const problem: JsonSchema = {
  ...object(
    {
      code: text,
      message: text,
      details: text,
      hint: text,
      sqlstate: text,
      line: count,
      column: count,
      effect: { enum: ['none', 'unknown', 'applied', 'partial'] },
    },
    ['code', 'message', 'effect'],
  ),
  type: ['object', 'null'],
}

export const sqlSchemas = {
  SqlRequest: object(
    {
      sql: { type: 'string', description: 'One statement or many, with semicolons between them.' },
      params: { type: ['array', 'null'], description: 'What $1, $2 … stand for; one statement only.' },
      namespace_id: { type: ['string', 'null'], description: 'Where tables are that are named without one.' },
    },
    ['sql'],
  ),
  SqlAnswer: object(
    {
      status: { enum: ['success', 'error'] },
      results: { type: 'array', items: result },
      took: { type: 'number', description: 'In milliseconds.' },
      error: problem,
    },
    ['status', 'results', 'took'],
  ),
} as const satisfies Readonly<Record<string, JsonSchema>>

function answer(description: string): ApiContent {
  return { description, media: { 'application/json': { $ref: '#/components/schemas/SqlAnswer' } } }
}

export const sqlOperations: readonly RouteDoc[] = [
  {
    method: 'POST',
    path: '/v1/api/sql',
    id: 'sql',
    tag: 'sql',
    summary: 'SQL',
    description: 'Statements run in their order, up to the first that fails.',
    parameters: [consistency, minRevision, idempotencyKey],
    body: {
      description: 'The statements.',
      media: { 'application/json': { $ref: '#/components/schemas/SqlRequest' } },
      example: { sql: 'SELECT 1 AS n' },
    },
    replies: {
      200: answer('What each statement did.'),
      400: answer('A statement was refused, or the body is none; those before it have taken effect.'),
      401: answer('Credentials are missing or wrong.'),
      403: answer('Not permitted.'),
      429: answer('Too much is under way at this node: not executed.'),
      503: answer('No leader or no majority: not executed.'),
      504: answer(
        'The outcome is not known: read before you repeat it, or repeat it with its Idempotency-Key.',
      ),
    },
  },
]
