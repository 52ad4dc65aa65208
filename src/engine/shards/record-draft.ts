/** Record draft: what the executing command contributes to its catalog record (M7) besides its changes to the state. */

const NO_ORDERS: readonly Buffer[] = []

export class RecordDraft {
  /** The log entry of the command. */
  term = 0
  index = 0
  /** The command stores a record even if it changes nothing. */
  isRequested = false
  taskOrders = NO_ORDERS

  /** M12: every shard gets these bytes, after the record's other changes. */
  addTaskOrder(order: Buffer): void {
    this.taskOrders = [...this.taskOrders, order]
  }

  begin(): void {
    this.isRequested = false
    this.taskOrders = NO_ORDERS
  }
}
