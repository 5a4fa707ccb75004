// A text that may be read so often only. Whoever looks for all that matches `.*b|a` in a text of a's reads it to its end for each of them:
// 100,000 characters take minutes.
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
