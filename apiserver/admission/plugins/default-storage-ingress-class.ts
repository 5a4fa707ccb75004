// The DefaultStorageClass and DefaultIngressClass plugins. An object that names no class gets the
// class that is annotated as the default. If there are several, the newest wins.
import { ensure, isSet, textMap } from '../../kinds/validation/field-accessors.js';
import type { AdmissionPlugin } from '../chain.js';
import { readOnce, type Found, type LookedUpKind, type LookupAll } from '../listers.js';
import { objectOf } from '../new-object.js';

interface Choice {
  readonly plugin: string;
  /** The group of the resource that is defaulted. */
  readonly group: string;
  readonly plural: string;
  readonly field: string;
  /** The annotation that named the class before the field existed. */
  readonly old: string;
  readonly classes: LookedUpKind;
  /** A class is a default if any of these annotations is "true". */
  readonly marks: readonly string[];
}

const choices: readonly Choice[] = [
  {
    plugin: 'DefaultStorageClass',
    group: '',
    plural: 'persistentvolumeclaims',
    field: 'storageClassName',
    old: 'volume.beta.kubernetes.io/storage-class',
    classes: { group: 'storage.k8s.io', version: 'v1', plural: 'storageclasses' },
    marks: [
      'storageclass.kubernetes.io/is-default-class',
      'storageclass.beta.kubernetes.io/is-default-class',
    ],
  },
  {
    plugin: 'DefaultIngressClass',
    group: 'networking.k8s.io',
    plural: 'ingresses',
    field: 'ingressClassName',
    old: 'kubernetes.io/ingress.class',
    classes: { group: 'networking.k8s.io', version: 'v1', plural: 'ingressclasses' },
    marks: ['ingressclass.kubernetes.io/is-default-class'],
  },
];

const metadataOf = readOnce(({ metadata }) => metadata);

export const defaultClasses = (lookAll: LookupAll): readonly AdmissionPlugin[] =>
  choices.map(({ plugin, group, plural, field, old, classes, marks }) => ({
    name: plugin,
    mutate: (request) => {
      const object = objectOf(request, group, plural);
      if (object === undefined || isSet(object, 'spec', field)) return undefined;
      if (Object.hasOwn(textMap(object, 'metadata', 'annotations'), old)) return undefined;
      const take = (found: Found): void => {
        const name = newestWith(marks, found);
        if (name !== undefined) ensure(object, 'spec')[field] = name;
      };
      const all = lookAll(classes);
      if (all instanceof Promise) return all.then(take);
      take(all);
      return undefined;
    },
  }));

/**
 * Returns the newest default class. Ties go to the first by name, because `entries` is sorted by
 * name.
 */
function newestWith(marks: readonly string[], { entries }: Found): string | undefined {
  const marked = entries
    .map(metadataOf)
    .filter(({ annotations }) => marks.some((mark) => annotations?.[mark] === 'true'))
    .map(({ name, creationTimestamp = '' }) => ({ name, creationTimestamp }));
  return marked.sort((a, b) =>
    a.creationTimestamp < b.creationTimestamp
      ? 1
      : a.creationTimestamp > b.creationTimestamp
        ? -1
        : 0,
  )[0]?.name;
}
