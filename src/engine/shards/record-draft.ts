/** Record draft: what the executing command contributes to its catalog record (M7) besides its changes to the state. */

export class RecordDraft {
  /** The log entry of the command. */
  term = 0
  index = 0
  /** The command stores a record even if it changes nothing. */
  isRequested = false
  /** M8: writers do not notice the command's schema change, so their transactions continue. */
  sparesHolders = false
  taskOrders: Buffer[] = []

  /** M12: every shard gets these bytes, after the record's other changes. */
  addTaskOrder(order: Buffer): void {
    this.taskOrders.push(order)
  }

  begin(): void {
    this.isRequested = false
    this.sparesHolders = false
    if (this.taskOrders.length > 0) this.taskOrders = []
  }
}
