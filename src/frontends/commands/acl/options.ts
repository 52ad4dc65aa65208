/** Command options shared by the ACL subcommands. */

export const row = {
  group: 'server',
  since: '6.0.0',
  flags: ['noscript', 'loading', 'stale'],
  categories: ['@slow'],
}

export const adminRow = {
  ...row,
  flags: ['admin', ...row.flags],
  categories: ['@admin', '@slow', '@dangerous'],
}
