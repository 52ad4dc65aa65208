/** Paths of the certificates and keys in a directory: ca.crt, ca.key, NAME.crt, NAME.key. */
import { join } from 'node:path'

export const CA_NAME = 'ca'

export interface CertificateFiles {
  readonly cert: string
  readonly key: string
}

export function pathsOf(directory: string, name: string): CertificateFiles {
  return { cert: join(directory, `${name}.crt`), key: join(directory, `${name}.key`) }
}
