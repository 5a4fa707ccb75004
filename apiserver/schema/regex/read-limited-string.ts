// A string that limits how many characters may be read. Finding all matches of `.*b|a` in a string
// of a's rescans to the end for each match, so 100,000 characters would take minutes.
export class ReadTooOften extends Error {}

export class CountedText extends String {
  #left: number;

  constructor(text: string, readMax: number) {
    super(text);
    this.#left = readMax;
  }

  override charCodeAt(at: number): number {
    if (--this.#left < 0) throw new ReadTooOften();
    return super.charCodeAt(at);
  }
}
