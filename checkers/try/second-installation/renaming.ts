// Chooses the release name and namespace for the second installation of a chart, and compares texts
// across the two installations. For example, a chart that is first installed as `shop` in `default`
// is installed again as `alt` in `elsewhere`.
import type { TrySettings } from '../options.js';

export interface ReleaseLocation {
  readonly name: string;
  readonly namespace: string;
}

/** The name is short, because charts add their own to it, and many names are limited in length. */
const otherNames = ['alt', 'new'];
const otherNamespace = 'elsewhere';

/** Matches a name where it is a whole word, or a part of a longer name such as `shop-db`. */
const wordPattern = (names: readonly string[]): RegExp =>
  new RegExp(`(?<![a-z\\d])(${names.join('|')})(?![a-z\\d])`, 'g');

export class Renaming {
  /** For two installations with the same name and namespace. */
  static readonly none = new Renaming('', { releaseName: '', namespace: '' });

  readonly first: ReleaseLocation;
  readonly second: ReleaseLocation;
  readonly changesName: boolean;
  readonly changesNamespace: boolean;
  readonly #firstName: RegExp;
  readonly #changedWords: RegExp;

  /**
   * A name or namespace that the user has given stays the same. The patterns therefore never
   * contain the user's text, and need no escaping.
   */
  constructor(name: string, settings: Pick<TrySettings, 'releaseName' | 'namespace'>) {
    this.changesName = settings.releaseName === undefined;
    this.changesNamespace = settings.namespace === undefined;
    // The helper of `helm create` leaves out the chart's name if the release's name contains it.
    const otherName = otherNames.find((it) => !it.includes(name)) ?? name;
    this.first = { name, namespace: settings.namespace ?? 'default' };
    this.second = {
      name: settings.releaseName ?? otherName,
      namespace: settings.namespace ?? otherNamespace,
    };
    this.#firstName = wordPattern(this.changesName ? [name] : []);
    this.#changedWords = wordPattern([
      ...(this.changesName ? [name, otherName] : []),
      ...(this.changesNamespace ? [this.first.namespace, otherNamespace] : []),
    ]);
  }

  /** Leaves out the words that differ, so that `shop-db`, `alt-db` and `alt-shop-db` give `db`. */
  normalize(text: string): string {
    return text
      .replace(this.#changedWords, '')
      .replace(/[^\w]+/g, ' ')
      .trim();
  }

  /** Whether the text has the first installation's release name, which the second one changes. */
  hasFirstName(text: string): boolean {
    return this.changesName && text.search(this.#firstName) >= 0;
  }
}
