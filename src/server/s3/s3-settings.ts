/** S3 endpoint and credentials, from the standard AWS environment variables. No other source is consulted. */
import { isIP } from 'node:net'

export interface S3Settings {
  readonly bucket: string
  /** The key prefix: '' or a string that ends in a slash. */
  readonly prefix: string
  /** Has no trailing slash. */
  readonly endpoint: string
  /** The endpoint with the bucket in its path or in its host name, without a trailing slash. */
  readonly bucketUrl: string
  readonly region: string
  readonly accessKeyId: string
  readonly secretAccessKey: string
  /** '' if there is none. */
  readonly sessionToken: string
}

export const S3_URL = /^s3:\/\/([a-z0-9][a-z0-9.-]{1,61}[a-z0-9])((?:\/[A-Za-z0-9_-][A-Za-z0-9._-]*)*)\/*$/
/** Self-hosted stores have no regions and accept any. */
const ANY_REGION = 'us-east-1'

export function isS3Url(destination: string): boolean {
  return /^s3:\/\//i.test(destination)
}

/** The URL of the bucket and prefix, without a trailing slash. */
export function locationOf({ bucket, prefix }: S3Settings): string {
  return `s3://${bucket}/${prefix}`.replace(/\/$/, '')
}

/** Whether two s3:// URLs are equal, or one lies below the other. */
export function prefixesOverlap(one: string, other: string): boolean {
  const [a = '', b = ''] = [one, other].map((url) => url.replace(/\/*$/, '/'))
  return a.startsWith(b) || b.startsWith(a)
}

/** Redacts credentials, which some tools accept in front of the bucket, so that the URL can be shown. */
export function withoutUser(address: string): string {
  return address.replace(/^([a-z][a-z\d+.-]*:\/\/).*@/is, '$1***@')
}

/** Throws an error, ready to show to users, if a setting is missing or invalid. */
export function s3Settings(
  destination: string,
  environment: NodeJS.ProcessEnv,
  purpose = 'backups',
): S3Settings {
  const match = S3_URL.exec(destination)
  const refuse = (problem: string): Error =>
    new Error(`Cannot use ${withoutUser(destination)} for ${purpose}: ${problem}`)
  if (match === null)
    throw refuse(
      "expected s3://BUCKET/PREFIX, where each part of the prefix contains only letters, digits, '.', '_' and '-'",
    )
  const [, bucket = '', path = ''] = match
  const value = (name: string): string => environment[name]?.trim() ?? ''
  const region = value('AWS_REGION') || value('AWS_DEFAULT_REGION')
  const endpoint = value('AWS_ENDPOINT_URL_S3') || value('AWS_ENDPOINT_URL')
  if (endpoint === '' && region === '')
    throw refuse('set AWS_REGION for Amazon S3, or AWS_ENDPOINT_URL_S3 for another object store')
  const accessKeyId = value('AWS_ACCESS_KEY_ID')
  const secretAccessKey = value('AWS_SECRET_ACCESS_KEY')
  const missing =
    accessKeyId === '' ? 'AWS_ACCESS_KEY_ID' : secretAccessKey === '' ? 'AWS_SECRET_ACCESS_KEY' : ''
  if (missing !== '') throw refuse(`${missing} is not set`)
  const url = endpoint === '' ? `https://s3.${region}.amazonaws.com` : endpoint
  // The error omits the URL, because it may contain a password.
  if (!isEndpoint(url))
    throw refuse('AWS_ENDPOINT_URL_S3 must be a URL without credentials, such as https://s3.example.org')
  const style = value('AWS_S3_ADDRESSING_STYLE') || 'path'
  if (style !== 'path' && style !== 'virtual')
    throw refuse("AWS_S3_ADDRESSING_STYLE must be 'path' or 'virtual'")
  const { protocol, host, hostname, pathname } = new URL(url)
  if (style === 'virtual' && (isIP(hostname) !== 0 || hostname.startsWith('[')))
    throw refuse('AWS_S3_ADDRESSING_STYLE=virtual requires an endpoint with a host name, not an IP address')
  const root = pathname.replace(/\/+$/, '')
  return {
    bucket,
    bucketUrl: `${protocol}//${style === 'path' ? `${host}${root}/${bucket}` : `${bucket}.${host}${root}`}`,
    prefix: path === '' ? '' : `${path.slice(1)}/`,
    endpoint: url.replace(/\/+$/, ''),
    region: region || ANY_REGION,
    accessKeyId,
    secretAccessKey,
    sessionToken: value('AWS_SESSION_TOKEN'),
  }
}

function isEndpoint(text: string): boolean {
  if (!URL.canParse(text)) return false
  const { protocol, username, password, search, hash } = new URL(text)
  return /^https?:$/.test(protocol) && username + password + search + hash === ''
}
