/** OpenAPI description of /v1/api/sql, /v1/files and /v1/exports, for /openapi.json and /docs. */
import { DIALECTS } from '../../../sql/environment.ts'
import { type ApiContent, type ApiParameter, type JsonSchema, json, type RouteDoc } from '../v1/api.ts'
import { consistency, idempotencyKey, minRevision, refuseMilliseconds } from '../v1/parameters.ts'

const text: JsonSchema = { type: 'string' }
const count: JsonSchema = { type: 'integer', minimum: 0 }

function object(properties: Readonly<Record<string, JsonSchema>>, required: readonly string[]): JsonSchema {
  return { type: 'object', properties, required }
}

const column = object(
  { name: text, data_type: {}, sql_type: text, index: count, flags: { type: 'array', items: text } },
  ['name', 'data_type', 'index'],
)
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
      context: text,
      cause: object({ number: count, feature: text, schema: text }, ['number']),
      sqlstate: text,
      line: count,
      column: count,
      statement_index: { ...count, description: 'The index of the failed item of statements.' },
      effect: { enum: ['none', 'unknown', 'applied', 'partial'] },
    },
    ['code', 'message', 'effect'],
  ),
  type: ['object', 'null'],
}

export const sqlSchemas = {
  SqlRequest: {
    ...object(
      {
        sql: { type: 'string', description: 'One or more statements, separated by semicolons.' },
        params: {
          type: ['array', 'null'],
          description:
            'Values for $1, $2 and so on. Allowed with a single statement or a single transaction.',
        },
        statements: {
          type: 'array',
          description:
            'A batch, in place of sql and params. It runs as one transaction, and each item has one result.',
          items: object(
            {
              sql: { type: 'string', description: 'One SELECT, INSERT, UPDATE or DELETE.' },
              params: {
                type: ['array', 'null'],
                description: 'Values for $1, $2 and so on in this statement.',
              },
            },
            ['sql'],
          ),
        },
        transaction: {
          type: ['string', 'null'],
          description:
            'The id of an interactive transaction, or new to begin one. sql must then start with BEGIN.',
        },
        namespace_id: {
          type: ['string', 'null'],
          description: 'The default namespace for unqualified table names.',
        },
        dialect: { enum: [...DIALECTS, null], description: 'The SQL dialect. The default is classic.' },
        database: {
          type: ['string', 'null'],
          description: 'The database, in the dialect postgres. The default is kvorum.',
        },
      },
      [],
    ),
    oneOf: [{ required: ['sql'] }, { required: ['statements'] }],
  },
  SqlAnswer: object(
    {
      status: { enum: ['success', 'error'] },
      results: { type: 'array', items: result },
      took: { type: 'number', description: 'Elapsed time in milliseconds.' },
      error: problem,
      transaction: {
        ...object({ id: { type: 'string' }, status: { enum: ['open', 'failed'] } }, ['id', 'status']),
        type: ['object', 'null'],
        description: 'The interactive transaction after the request, or null if it is over.',
      },
    },
    ['status', 'results', 'took'],
  ),
} as const satisfies Readonly<Record<string, JsonSchema>>

function answer(description: string): ApiContent {
  return { description, media: { 'application/json': { $ref: '#/components/schemas/SqlAnswer' } } }
}

const bytes: JsonSchema = { type: 'string', contentMediaType: 'application/octet-stream' }
const content: ApiContent['media'] = { '*/*': bytes }
const form: JsonSchema = {
  ...object(
    {
      sql: text,
      params: { ...text, description: 'A JSON array.' },
      namespace_id: text,
      dialect: text,
      database: text,
    },
    ['sql'],
  ),
  patternProperties: {
    '^file:': { ...bytes, description: 'The part file:NAME is the content of FILE("NAME").' },
  },
}

function parameter(name: string, where: ApiParameter['in'], description: string): ApiParameter {
  return { name, in: where, description, schema: text }
}

const notFound = object({ error: text, code: text }, ['error', 'code'])
const downloadHeaders = [
  parameter('Range', 'header', 'One range of bytes.'),
  parameter('If-None-Match', 'header', 'The ETag of an earlier response.'),
]
const downloadReplies: RouteDoc['replies'] = {
  200: { description: 'The content.', media: content },
  206: { description: 'The requested range.', media: content },
  304: { description: 'The ETag matches.', media: {} },
  401: answer('Credentials are missing or invalid.'),
  403: answer('Permission denied.'),
  416: { description: 'The range begins after the end of the file.', media: {} },
  429: answer('The node is overloaded.'),
  503: answer('There is no leader or no quorum.'),
}

export const sqlOperations: readonly RouteDoc[] = [
  {
    method: 'POST',
    path: '/v1/api/sql',
    id: 'sql',
    tag: 'sql',
    summary: 'SQL',
    description:
      'Statements run in order. Execution stops at the first error. A batch (statements) is atomic.',
    parameters: [
      consistency,
      minRevision,
      idempotencyKey,
      refuseMilliseconds,
      parameter(
        'X-Kvorum-Skip-Insert-Triggers',
        'header',
        'If it is true, inserts fire no triggers. It requires the role dba.',
      ),
      parameter(
        'X-Kvorum-Non-Finite',
        'header',
        'If it is strings, NaN and the infinities are strings in the classic dialect too, instead of null.',
      ),
      parameter(
        'X-Kvorum-Ignore-Settings',
        'header',
        'The stored settings of the role and the database that must not apply, separated by commas.',
      ),
    ],
    body: {
      description: 'The statements, or a form with one statement and its files.',
      media: { 'application/json': { $ref: '#/components/schemas/SqlRequest' }, 'multipart/form-data': form },
      example: { sql: 'SELECT 1 AS n' },
    },
    replies: {
      200: answer('The result of each statement.'),
      400: answer(
        'The body is invalid, or a statement failed. Earlier statements outside its transaction have taken effect.',
      ),
      401: answer('Credentials are missing or invalid.'),
      403: answer('Permission denied.'),
      429: answer('The node is overloaded. The request was not executed.'),
      503: answer('There is no leader or no quorum. The request was not executed.'),
      504: answer(
        'The outcome is unknown. Retry with the same Idempotency-Key, or check the data before you retry.',
      ),
    },
  },
  {
    method: 'GET',
    path: '/v1/files/{namespace}/{table}/{subfolder}/{name}',
    id: 'downloadFile',
    tag: 'sql',
    summary: 'Download a file',
    description: 'Returns the content of a file in a FILE column. It requires the privilege to read its row.',
    parameters: [
      parameter('namespace', 'path', 'The namespace of the table.'),
      parameter('table', 'path', 'The table.'),
      parameter('subfolder', 'path', "The member sub of the column's value."),
      parameter(
        'name',
        'path',
        "The member id of the column's value, optionally followed by - or . and a name.",
      ),
      parameter('user_id', 'query', "The file's owner in a USER table, by the rules of EXECUTE AS USER."),
      parameter('dialect', 'query', 'The dialect in which the namespace and the table are named.'),
      parameter('database', 'query', 'The database of the table. It requires the dialect postgres.'),
      ...downloadHeaders,
    ],
    body: null,
    replies: {
      ...downloadReplies,
      400: answer('The path is invalid, or user_id was given for a SHARED table.'),
      404: json('There is no such file or table.', notFound),
    },
  },
  {
    method: 'GET',
    path: '/v1/exports/{user}/{id}',
    id: 'downloadExport',
    tag: 'sql',
    summary: 'Download an export',
    description: 'Returns the ZIP archive of EXPORT USER DATA, to its owner only. SHOW EXPORT has the URL.',
    parameters: [
      parameter('user', 'path', "The caller's name."),
      parameter('id', 'path', "The id of the export's job."),
      ...downloadHeaders,
    ],
    body: null,
    replies: { ...downloadReplies, 404: json('There is no such export, or it has expired.', notFound) },
  },
]
