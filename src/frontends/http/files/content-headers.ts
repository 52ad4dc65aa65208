/**
 * Response headers for the content of a file. Users choose its bytes, name and type, and it is served from the
 * console's origin, so a browser must never run it as a page, a script or a style sheet (R18).
 */
import type { FileRef } from '../../../sql/types/file-ref.ts'

/** The types that cannot carry code. SVG can. Any other type is sent as plain bytes, for saving. */
const PASSIVE_TYPES = [
  /^image\/(?:png|jpeg|gif|webp|avif|bmp)$/,
  /^(?:audio|video)\/[a-z\d.-]+$/,
  /^text\/(?:plain|csv|markdown)$/,
  /^application\/(?:json|pdf|zip)$/,
]
/** A second defense: a document made of the file has no script, loads nothing, and belongs to no origin. */
const POLICY = "sandbox; default-src 'none'; frame-ancestors 'none'"

export function contentHeadersOf({ name, mime }: Pick<FileRef, 'name' | 'mime'>): Record<string, string> {
  const isPassive = PASSIVE_TYPES.some((type) => type.test(mime))
  const isShown = isPassive && mime !== 'application/zip'
  return {
    'content-type': isPassive ? mime : 'application/octet-stream',
    'content-disposition': `${isShown ? 'inline' : 'attachment'}; ${filenameParameters(name)}`,
    'content-security-policy': POLICY,
  }
}

/** A name with other than the plainest characters is given twice: simplified, and percent-encoded (RFC 6266, 4.3). */
function filenameParameters(name: string): string {
  const plain = name.replace(/[^\w .()+,=@-]/gu, '_')
  if (plain === name) return `filename="${name}"`
  const bytes = Buffer.from(name.replace(/[\p{Cc}\p{Bidi_Control}/\\]/gu, '_')).toString('latin1')
  const encoded = bytes.replace(/[^\w.-]/g, (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase()}`)
  return `filename="${plain}"; filename*=UTF-8''${encoded}`
}
