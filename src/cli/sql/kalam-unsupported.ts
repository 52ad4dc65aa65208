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
    instead: 'use KVORUM_PASSWORD_FILE or --password',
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
    instead:
      'press Ctrl-C; to end the live query of another client, find it in system.live and run KILL LIVE QUERY',
    flags: [],
    commands: ['unsubscribe', 'unwatch', 'pause', 'continue'],
  },
  {
    why: 'the shell cannot switch users',
    instead: "use EXECUTE AS USER 'name' (statement)",
    flags: [],
    commands: ['as'],
  },
]
