// Chooses the release name and namespace for the second installation of a chart, and compares texts
// across the two installations. For example, a chart that is first installed as `shop` in `default`
// is installed again as `alt` in `elsewhere`.
import type { TryOptions } from '../../types.ts';

export interface ReleaseLocation {
  readonly name: string;
  readonly namespace: string;
}

/**
 * The candidates for the second release name. They are short, because charts append to the release
 * name, and many names of objects are limited to 63 characters.
 */
const otherNames = ['alt', 'new'];
const otherNamespace = 'elsewhere';

/**
 * Matches each name where it is a whole word, or a part of a longer name such as `shop-db`. The
 * names are valid release names or namespaces, so they need no escaping. Without names, it matches
 * only the empty string.
 */
const wordPattern = (names: readonly string[]): RegExp =>
  new RegExp(`(?<![a-z\\d])(${names.join('|')})(?![a-z\\d])`, 'g');

/**
 * Returns a release name that does not contain the first one, which is the chart's name. A chart
 * `shop` from `helm create` names its objects `RELEASE` if the release name contains `shop`, and
 * `RELEASE-shop` otherwise. The second installation is meant to test the latter form.
 */
const chooseOtherName = (firstName: string): string =>
  otherNames.find((candidate) => !candidate.includes(firstName)) ?? firstName;

export class Renaming {
  /**
   * For two installations with the same name and namespace. Only what the user has not given is
   * renamed, so this passes both as given. Their values do not matter to the comparison of texts.
   */
  static readonly none = new Renaming('', { releaseName: '', namespace: '' });

  readonly first: ReleaseLocation;
  readonly second: ReleaseLocation;
  readonly changesName: boolean;
  readonly changesNamespace: boolean;
  readonly #firstNamePattern: RegExp;
  readonly #changedWordsPattern: RegExp;

  /** A release name or namespace that the user has `given` is the same in both installations. */
  constructor(firstReleaseName: string, given: Pick<TryOptions, 'releaseName' | 'namespace'>) {
    this.changesName = given.releaseName === undefined;
    this.changesNamespace = given.namespace === undefined;
    this.first = { name: firstReleaseName, namespace: given.namespace ?? 'default' };
    this.second = {
      name: given.releaseName ?? chooseOtherName(firstReleaseName),
      namespace: given.namespace ?? otherNamespace,
    };
    this.#firstNamePattern = wordPattern(this.changesName ? [this.first.name] : []);
    this.#changedWordsPattern = wordPattern([
      ...(this.changesName ? [this.first.name, this.second.name] : []),
      ...(this.changesNamespace ? [this.first.namespace, this.second.namespace] : []),
    ]);
  }

  /**
   * Leaves out the words that differ, and then turns punctuation into spaces, because those words
   * leave their hyphens behind. `shop-db`, `alt-db` and `alt-shop-db` thus all give `db`.
   */
  normalize(text: string): string {
    return text
      .replace(this.#changedWordsPattern, '')
      .replace(/[^\w]+/g, ' ')
      .trim();
  }

  /** Whether the text has the second installation's namespace, which differs from the first one. */
  containsSecondNamespace(text: string): boolean {
    return this.changesNamespace && text.search(wordPattern([this.second.namespace])) >= 0;
  }

  /** Whether the text has the first installation's release name, which the second one changes. */
  containsFirstReleaseName(text: string): boolean {
    return this.changesName && text.search(this.#firstNamePattern) >= 0;
  }
}
