// The DefaultStorageClass and DefaultIngressClass plugins. An object that names no class gets the
// class that is annotated as the default. If there are several, the newest wins.
import { andThen } from '../../../runtime/concurrency/maybe-promise.ts';
import {
  defaultIngressClassAnnotation,
  defaultStorageClassAnnotations,
  findDefaultClass,
} from '../../kinds/default-class.ts';
import { getOrCreateObject, isSet, getStringMap } from '../../apimachinery/field-accessors.ts';
import type { AdmissionPlugin } from '../chain.ts';
import { memoizeByEntry, type ListerResource, type EntryLister } from '../listers.ts';
import { matchObject } from '../plugin-helpers.ts';

interface DefaultClassRule {
  readonly plugin: string;
  /** The group of the resource that is defaulted. */
  readonly group: string;
  readonly plural: string;
  readonly field: string;
  /** The annotation that named the class before the field existed. */
  readonly legacyAnnotation: string;
  readonly classes: ListerResource;
  /** A class is a default if any of these annotations is "true". */
  readonly defaultAnnotations: readonly string[];
}

const rules: readonly DefaultClassRule[] = [
  {
    plugin: 'DefaultStorageClass',
    group: '',
    plural: 'persistentvolumeclaims',
    field: 'storageClassName',
    legacyAnnotation: 'volume.beta.kubernetes.io/storage-class',
    classes: { group: 'storage.k8s.io', version: 'v1', plural: 'storageclasses' },
    defaultAnnotations: defaultStorageClassAnnotations,
  },
  {
    plugin: 'DefaultIngressClass',
    group: 'networking.k8s.io',
    plural: 'ingresses',
    field: 'ingressClassName',
    legacyAnnotation: 'kubernetes.io/ingress.class',
    classes: { group: 'networking.k8s.io', version: 'v1', plural: 'ingressclasses' },
    defaultAnnotations: [defaultIngressClassAnnotation],
  },
];

const metadataOf = memoizeByEntry(({ metadata }) => metadata);

export const defaultStorageAndIngressClass = (
  listObjects: EntryLister,
): readonly AdmissionPlugin[] =>
  rules.map(({ plugin, group, plural, field, legacyAnnotation, classes, defaultAnnotations }) => ({
    name: plugin,
    mutate: (request) => {
      const object = matchObject(request, group, plural);
      if (object === undefined || isSet(object, 'spec', field)) return undefined;
      if (Object.hasOwn(getStringMap(object, 'metadata', 'annotations'), legacyAnnotation))
        return undefined;
      return andThen(listObjects(classes), ({ entries }) => {
        const name = findDefaultClass(entries.map(metadataOf), defaultAnnotations);
        if (name !== undefined) getOrCreateObject(object, 'spec')[field] = name;
      });
    },
  }));
