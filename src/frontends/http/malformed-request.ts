/** Error responses for requests that the Node.js HTTP parser rejects, with a hint based on the request line. */
import { rawProblem } from './problem.ts'

/** The parser's error. */
export interface ParserError extends Error {
  readonly code?: string
  /** The bytes that it was reading. */
  readonly rawPacket?: unknown
  /** Where in `rawPacket` it stopped. */
  readonly bytesParsed?: number
}

const LF = 0x0a
/** A well-formed request line (RFC 9112, 3), whose method Node.js may not know. */
const REQUEST_LINE = /^[!#$%&'*+.^`|~\w-]+ \S+ HTTP\/1\.\d\r?\n$/
const SPACE_IN_TARGET = /^[A-Z]+ \S+ .*HTTP\/1\.\d\r?\n$/
const ENCODE =
  'the URL must be ASCII without spaces; percent-encode other characters, such as %E2%82%AC for € and %20 for a space'

/** Returns the raw response, after which the connection is closed. */
export function malformedRequestResponse(error: ParserError): string {
  switch (error.code) {
    case 'ERR_HTTP_REQUEST_TIMEOUT':
      return rawProblem('REQUEST_TIMEOUT', 'Request Timeout')
    case 'HPE_HEADER_OVERFLOW':
      return rawProblem('HEADERS_TOO_LARGE', 'Request Header Fields Too Large')
    case 'HPE_CHUNK_EXTENSIONS_OVERFLOW':
      return rawProblem('TOO_LARGE', 'Content Too Large')
    case 'HPE_INVALID_URL':
      return rawProblem('PROTOCOL', 'Bad Request', ENCODE)
    case 'HPE_INVALID_CONSTANT':
      return rawProblem('PROTOCOL', 'Bad Request', SPACE_IN_TARGET.test(lineOf(error)) ? ENCODE : '')
    case 'HPE_INVALID_METHOD':
      if (REQUEST_LINE.test(lineOf(error))) return rawProblem('UNKNOWN_METHOD', 'Not Implemented')
  }
  return rawProblem('PROTOCOL', 'Bad Request')
}

/** The line where the parser stopped, with its terminator, or '' if it is incomplete. */
function lineOf({ rawPacket, bytesParsed = 0 }: ParserError): string {
  if (!Buffer.isBuffer(rawPacket)) return ''
  const begin = bytesParsed === 0 ? 0 : rawPacket.lastIndexOf(LF, bytesParsed - 1) + 1
  return rawPacket.toString('latin1', begin, rawPacket.indexOf(LF, bytesParsed) + 1)
}
