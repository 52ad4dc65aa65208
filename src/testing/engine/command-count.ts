/** How many random commands a comparison with redis-server sends: `usual`, unless COMPARED_COMMANDS asks for a long run. */
export function commandCount(usual: number): number {
  return Number(process.env.COMPARED_COMMANDS ?? usual)
}
