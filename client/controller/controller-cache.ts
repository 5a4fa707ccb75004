// The `cache` of one controller: its indexes, and the reads across the informers of a kind.
import type { ObjectRef, Selectors } from '../../apiserver/apimachinery/local-client-types.ts';
import { keyOf } from '../../apiserver/apimachinery/object-key.ts';
import {
  checkKind,
  checkNoMoreArguments,
  checkRef,
} from '../../apiserver/object-client/check-arguments.ts';
import { nameOf } from '../../apiserver/object-client/target.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import {
  aFunction,
  aString,
  formatOptionValue,
  strings,
} from '../../runtime/options/option-validation.ts';
import { didYouMean } from '../../runtime/text/suggest.ts';
import { inContext } from '../list-watch/errors.ts';
import { createMatcher, hasSameSelectors, isNarrower } from './cache-selectors.ts';
import { ObjectIndex } from './object-index.ts';
import { checkNotAsync, type ControllerDefinition } from './options.ts';
import type {
  CachedObject,
  Collection,
  SharedInformer,
  SharedInformers,
} from './shared-informers.ts';

/** The informers that answer a read, and the test that their objects must still pass. */
interface ReadPlan {
  readonly informers: readonly SharedInformer[];
  readonly matches?: (object: CachedObject) => boolean;
}

/** A read may reuse the value of `for`, `owns` or `watches`. */
const watchedKindFields = {
  labelSelector: aString,
  fieldSelector: aString,
  filter: aFunction,
  map: aFunction,
};

export class ControllerCache {
  /** The informer of `for`. */
  readonly objects: SharedInformer;
  readonly #shared: SharedInformers;
  readonly #watched = new Set<SharedInformer>();
  readonly #indexes = new Map<string, ObjectIndex>();

  constructor(
    { for: kind, indexes = {} }: ControllerDefinition,
    shared: SharedInformers,
    onError: (error: Error) => void,
  ) {
    this.#shared = shared;
    this.objects = this.watch(kind);
    for (const [name, valuesOf] of Object.entries(indexes)) {
      const index = new ObjectIndex((object) => checkIndexValues(valuesOf(object)));
      this.#indexes.set(name, index);
      this.objects.indexers.push((event) => {
        try {
          index.update(event);
        } catch (error) {
          onError(inContext(`index ${name} failed for ${kind.kind} ${keyOf(event.object)}`, error));
        }
      });
    }
  }

  watch(collection: Collection): SharedInformer {
    const informer = this.#shared.add(collection);
    this.#watched.add(informer);
    return informer;
  }

  readonly get = (ref: ObjectRef & Selectors, ...extra: unknown[]): CachedObject | undefined => {
    const { name, namespace } = nameOf(ref);
    if (!name) throw new UsageError('cache.get needs a name');
    checkRef('cache.get()', ref, watchedKindFields);
    checkNoMoreArguments('cache.get()', extra);
    const { informers, matches } = this.#plan({ ...ref, namespace });
    const states = informers.flatMap((informer) => {
      this.checkNamespace(informer, name, namespace);
      return informer.get(name, namespace) ?? [];
    });
    const [latest] = states.length > 1 ? latestOf(states) : states;
    return latest && matches?.(latest) !== false ? latest : undefined;
  };

  readonly list = (collection: Collection, ...extra: unknown[]): CachedObject[] => {
    checkKind('cache.list()', collection, watchedKindFields);
    checkNoMoreArguments('cache.list()', extra);
    const { informers, matches } = this.#plan(collection);
    const lists = informers.map((informer) => informer.list(collection.namespace));
    const states = lists.length > 1 ? latestOf(lists.flat()) : (lists[0] ?? []);
    return matches ? states.filter(matches) : states;
  };

  readonly byIndex = (name: string, value: string): CachedObject[] => {
    const index = this.#indexes.get(name);
    if (index === undefined)
      throw new UsageError(
        `the controller has no index ${name} in its indexes${didYouMean(name, [...this.#indexes.keys()])}`,
      );
    if (typeof value !== 'string')
      throw new UsageError(`cache.byIndex needs a string, not ${formatOptionValue(value)}`);
    return index.get(value);
  };

  /** @throws UsageError if the name is ambiguous, because a guess would look like a deletion. */
  checkNamespace({ collection }: SharedInformer, name: string, namespace?: string): void {
    if (namespace || collection.namespace) return;
    if (!this.#shared.ofKind(collection).some(({ isNamespaced }) => isNamespaced)) return;
    throw new UsageError(
      `${collection.kind} ${name} needs a namespace, because the controller watches all of them`,
    );
  }

  /**
   * The controller's own informers come first, so that adding another controller changes no result.
   * That of another controller is used only if it has every object that the read asks for.
   * Throws if no informer covers the read, because an empty result would look like a deletion.
   */
  #plan(read: Collection): ReadPlan {
    const { namespace } = read;
    const all = this.#shared
      .ofKind(read)
      .filter(
        ({ collection }) =>
          !namespace || !collection.namespace || collection.namespace === namespace,
      );
    const own = all.filter((informer) => this.#watched.has(informer));
    const isComplete = ({ collection }: SharedInformer): boolean =>
      (Boolean(namespace) || !collection.namespace) && isNarrower(read, collection);
    const plan = planSelectors(read, own) ?? planSelectors(read, all.filter(isComplete));
    if (plan === undefined) throw notWatchedError(read, own[0]?.collection);
    return plan;
  }
}

function planSelectors(
  read: Collection,
  informers: readonly SharedInformer[],
): ReadPlan | undefined {
  if (informers.length === 0) return undefined;
  if (!read.labelSelector && !read.fieldSelector) return { informers };
  const same = informers.filter(({ collection }) => hasSameSelectors(read, collection));
  if (same.length > 0) return { informers: same };
  const wider = informers.filter(({ collection }) => isNarrower(read, collection));
  return wider.length > 0 ? { informers: wider, matches: createMatcher(read) } : undefined;
}

/** @param watched A collection that differs from the read only in its selectors. */
function notWatchedError(read: Collection, watched: Collection | undefined): UsageError {
  const where = read.namespace ? ` in the namespace ${read.namespace}` : '';
  const problem = `the controller does not watch ${read.apiVersion} ${read.kind}${where}`;
  if (watched === undefined)
    return new UsageError(`${problem}; add it to watches, or read it with the client`);
  const selectors = [watched.labelSelector, watched.fieldSelector].filter(Boolean).join(' and ');
  return new UsageError(
    `${problem} with these selectors; add ${selectors} to them, or read it with the client`,
  );
}

function checkIndexValues(values: readonly string[]): readonly string[] {
  checkNotAsync(values, 'an index');
  // The copy keeps the index intact if the array is part of an object that a caller changes.
  if (strings.accepts(values)) return [...values];
  throw new UsageError(`it must return an array of strings, not ${formatOptionValue(values)}`);
}

/** Keeps the newest state of each object that several informers hold. */
function latestOf(states: readonly CachedObject[]): CachedObject[] {
  const oldestFirst = states.toSorted(
    (a, b) => Number(a.metadata.resourceVersion) - Number(b.metadata.resourceVersion),
  );
  return [...new Map(oldestFirst.map((object) => [keyOf(object), object])).values()];
}
