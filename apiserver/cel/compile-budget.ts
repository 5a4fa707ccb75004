// Tells callers that compile many expressions when to yield to the event loop. Compilation takes at
// least a microsecond per character.
const charactersPerTurn = 4_000;

export class Pace {
  #characters = 0;

  /** Call after each expression. Returns true if the caller should yield. */
  isOver(text: string): boolean {
    this.#characters += text.length;
    if (this.#characters < charactersPerTurn) return false;
    this.#characters = 0;
    return true;
  }
}
