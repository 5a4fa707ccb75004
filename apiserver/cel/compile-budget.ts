// Tells callers that compile many expressions when to yield to the event loop. Compilation takes at
// least a microsecond per character.
const charsPerTimeSlice = 4_000;

export class CompileBudget {
  #characters = 0;

  /** Call after each expression. Returns true if the caller should yield. */
  shouldYield(expression: string): boolean {
    this.#characters += expression.length;
    if (this.#characters < charsPerTimeSlice) return false;
    this.#characters = 0;
    return true;
  }
}
