/** OpenAPI description of /v1/api/topics/*, for /openapi.json and /docs. */
import { limits } from '../../../protocol/limits.ts'
import { type JsonSchema, json, type RouteDoc } from '../../http/v1/api.ts'

type Properties = Readonly<Record<string, JsonSchema>>

const text: JsonSchema = { type: 'string' }
const count: JsonSchema = { type: 'integer', minimum: 0 }
const flag: JsonSchema = { type: 'boolean' }
const partition = { topic_id: text, partition_id: count }

function object(required: Properties, optional: Properties = {}): JsonSchema {
  return { type: 'object', properties: { ...required, ...optional }, required: Object.keys(required) }
}

function listOf(items: JsonSchema): JsonSchema {
  return { type: 'array', items }
}

function operation(
  name: string,
  about: Pick<RouteDoc, 'id' | 'summary' | 'description'>,
  request: JsonSchema,
  response: JsonSchema,
): RouteDoc {
  const error = object({ error: text, code: text }, { detail: text, hint: text, effect: text })
  return {
    ...about,
    method: 'POST',
    path: `/v1/api/topics/${name}`,
    tag: 'topics',
    parameters: [],
    body: json('The request.', request),
    replies: {
      200: json('The result.', response),
      400: json('The body is invalid, or the request exceeds a limit.', error),
      401: json('Credentials are missing or invalid.', error),
      403: json('The role service is required.', error),
      404: json('There is no such topic.', error),
      429: json('The node is overloaded. The request was not executed.', error),
      503: json('There is no leader or no quorum. The request was not executed.', error),
      504: json('The outcome is unknown. The request can be repeated.', error),
    },
  }
}

export const topicOperations: readonly RouteDoc[] = [
  operation(
    'consume',
    {
      id: 'consumeTopic',
      summary: 'Consume messages',
      description: 'Returns a batch of messages. In a group, the batch is claimed until it is acknowledged.',
    },
    object(
      { topic_id: text },
      {
        group_id: text,
        partition_id: {
          oneOf: [count, { const: 'any' }],
          description: 'any requires a group. The default is 0.',
        },
        start: {
          oneOf: [{ enum: ['Earliest', 'Latest'] }, object({ Offset: count })],
          description: 'Where to start, unless the group has a position. The default is Latest.',
        },
        limit: { ...count, minimum: 1 },
        timeout_seconds: {
          type: 'number',
          minimum: 0,
          description: `How long to wait for messages. More than ${limits.topicPollMs / 1_000} is lowered to that.`,
        },
        claim_seconds: { ...count, minimum: 1, maximum: limits.topicClaimSeconds },
        consumer_id: {
          ...count,
          description: 'A consumer with an id gets its unacknowledged messages again.',
        },
      },
    ),
    object({
      messages: listOf(
        object({
          ...partition,
          offset: count,
          payload: { ...text, contentEncoding: 'base64', contentMediaType: 'application/json' },
          key: { type: ['string', 'null'] },
          timestamp_ms: count,
          user: text,
          op: { enum: ['Insert', 'Update', 'Delete'] },
        }),
      ),
      next_offset: count,
      has_more: flag,
      skipped: {
        ...count,
        description: 'The number of messages that were removed before they could be read.',
      },
      partition_id: count,
      partitions: count,
    }),
  ),
  operation(
    'ack',
    {
      id: 'acknowledgeMessages',
      summary: 'Acknowledge messages',
      description:
        'Acknowledges a message and the earlier ones. With consumer_id, that covers only its batch.',
    },
    object(
      { topic_id: text, group_id: text, upto_offset: count },
      { partition_id: count, consumer_id: count },
    ),
    object({ success: flag, acknowledged_offset: count, committed_offset: { ...count, minimum: -1 } }),
  ),
  operation(
    'release',
    {
      id: 'releaseMessages',
      summary: 'Release messages',
      description: "Gives a consumer's unacknowledged messages back to its group.",
    },
    object({ topic_id: text, group_id: text, consumer_id: { ...count, minimum: 1 } }),
    object({ success: flag }),
  ),
  operation(
    'latest-offsets',
    { id: 'latestOffsets', summary: 'Latest offsets', description: 'Returns the end of each partition.' },
    object({ partitions: listOf(object({ topic_id: text }, { partition_id: count })) }),
    object({
      offsets: listOf(
        object({ ...partition, next_offset: count, last_offset: { type: ['integer', 'null'] } }),
      ),
    }),
  ),
]
