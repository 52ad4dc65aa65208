/** How many random commands a comparison with redis-server sends; COMPARED_COMMANDS asks for a long run. */
export function commandCount(usual: number): number {
  return Number(process.env.COMPARED_COMMANDS ?? usual)
}
