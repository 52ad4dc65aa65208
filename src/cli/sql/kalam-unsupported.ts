/** Unsupported features of KalamDB's CLI, each with the reason and an alternative. */

export interface UnsupportedKalamFeature {
  readonly why: string
  readonly instead: string
  readonly flags: readonly string[]
  /** Backslash commands, without the backslash. */
  readonly commands: readonly string[]
}

export const unsupportedKalamFeatures: readonly UnsupportedKalamFeature[] = [
  {
    why: 'passwords and tokens are not saved',
    instead: 'KVORUM_PASSWORD_FILE, or --password',
    flags: [
      '--save-credentials',
      '--show-credentials',
      '--update-credentials',
      '--delete-credentials',
      '--list-instances',
    ],
    commands: ['show-credentials', 'credentials', 'update-credentials', 'delete-credentials'],
  },
  {
    why: 'a live query ends with its connection',
    instead: 'Ctrl-C; KILL LIVE QUERY ends that of another, system.live lists them',
    flags: [],
    commands: ['unsubscribe', 'unwatch', 'pause', 'continue'],
  },
  {
    why: 'topics are not there',
    instead: 'channels, as Redis clients have them',
    flags: ['--consume', '--topic', '--group', '--from', '--consume-limit', '--consume-timeout'],
    commands: ['consume'],
  },
  { why: 'there is one account, root', instead: 'the statement itself', flags: [], commands: ['as'] },
]
