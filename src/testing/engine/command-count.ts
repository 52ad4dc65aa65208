/** Number of random commands in a differential test against redis-server. COMPARED_COMMANDS overrides it. */
export function commandCount(usual: number): number {
  return Number(process.env.COMPARED_COMMANDS ?? usual)
}
