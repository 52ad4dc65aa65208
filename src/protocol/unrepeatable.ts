/**
 * Unrepeatable commands: those that may change something, but that the gateway node runs itself. The cluster cannot
 * recognize a repeat of one, so an idempotency key does not protect it and a client must not retry it.
 */
const NAMES = ['acl', 'client|kill', 'config', 'kvorum', 'latency', 'publish', 'slowlog', 'sort', 'spublish']

/** `name` is in lower case, with a subcommand as 'container|sub'. A container alone stands for all its subcommands. */
export function isUnrepeatable(name: string): boolean {
  return NAMES.some((one) => one === name || name.startsWith(`${one}|`) || one.startsWith(`${name}|`))
}
