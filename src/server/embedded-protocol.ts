/**
 * Messages between a host application (embedded/) and a node in its child process (embedded-main.ts): lines of JSON on
 * the child's standard input and output. The end of the input means that the host has closed the node, or is gone.
 */

export interface StartRequest {
  readonly kind: 'start'
  /** The text of each setting, by its name in the settings table. `config` names a file. */
  readonly settings: Readonly<Record<string, string>>
  /** Replacements for the defaults of `kvorum start`. The configuration file overrides them. */
  readonly defaults: Readonly<Record<string, string>>
  /** Whether the host wants the whole log. Errors are always sent, because they explain an exit. */
  readonly wantsLog: boolean
  /** All members of the cluster end with this host, so none of them can take over leadership at that point. */
  readonly isWholeCluster: boolean
}

/** `campaign` spares a cluster that has just started its first election timeout. */
export type HostRequest = StartRequest | { readonly kind: 'status' | 'stop' | 'campaign' }

/** What the host needs to connect. Paths are absolute, or ''. */
export interface ListeningReport {
  readonly kind: 'listening'
  readonly name: string
  readonly data: string
  readonly redisUrl: string
  readonly httpUrl: string
  /** '' if the port is off. */
  readonly postgresUrl: string
  /** Null if the port is off. */
  readonly sentinel: { readonly host: string; readonly port: number } | null
  /** One address for each shard. Empty if the ports are off. */
  readonly redisCluster: readonly { readonly host: string; readonly port: number }[]
  readonly password: string
  /** The node was given a list of members, or a DNS name. */
  readonly hasCluster: boolean
  readonly tls: {
    readonly cert: string
    readonly key: string
    readonly ca: string
    readonly passphrase: string
  }
  readonly requiresClientCertificate: boolean
}

/** The reply to a status request. */
export interface ReadinessReport {
  readonly kind: 'status'
  readonly name: string
  readonly ready: boolean
  readonly reasons: readonly string[]
  /** A majority is reachable. */
  readonly quorum: boolean
  readonly term: number
  /** '' while none is known. */
  readonly leader: string
}

export type ChildReport =
  | ListeningReport
  | ReadinessReport
  | { readonly kind: 'log'; readonly line: string }
  | { readonly kind: 'refused'; readonly message: string }
