/** Known difference from redis-server: our error for an unknown command in a script includes the name. */

const TEXT = 'Unknown Redis command called from script'
/** A bulk string that contains the error, possibly concatenated with other text. */
const IN_STRING = new RegExp(`\\$\\d+\\r\\n([^\\r]*${TEXT}): '[^'\\r]*'([^\\r]*)\\r\\n`, 'g')
const IN_ERROR = new RegExp(`(${TEXT}): '[^'\\r]*'`, 'g')

/** The reply as redis-server gives it. */
export function withoutNames(reply: string): string {
  if (!reply.includes(TEXT)) return reply
  return reply
    .replace(IN_STRING, (_all, before: string, after: string) => bulk(before + after))
    .replace(IN_ERROR, '$1')
}

function bulk(text: string): string {
  return `$${text.length}\r\n${text}\r\n`
}
