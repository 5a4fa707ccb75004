// A string that limits how many characters may be read. Finding all matches of `.*b|a` in a string
// of a's rescans to the end for each match, so 100,000 characters would take minutes.
export class ReadLimitError extends Error {}

export class ReadLimitedString extends String {
  #remainingReads: number;

  constructor(text: string, maxReads: number) {
    super(text);
    this.#remainingReads = maxReads;
  }

  override charCodeAt(index: number): number {
    if (--this.#remainingReads < 0) throw new ReadLimitError();
    return super.charCodeAt(index);
  }
}
