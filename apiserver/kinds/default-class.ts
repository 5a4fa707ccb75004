// Chooses the default StorageClass or IngressClass, for admission and for the volume binder.
import type { ObjectMeta } from '../apimachinery/kube-object.ts';

export const defaultStorageClassAnnotations = [
  'storageclass.kubernetes.io/is-default-class',
  'storageclass.beta.kubernetes.io/is-default-class',
] as const;

export const defaultIngressClassAnnotation = 'ingressclass.kubernetes.io/is-default-class';

/** Marks the class that --simulated-nodes adds. It must not displace a user's older default. */
export const fallbackClassAnnotation = 'frontdesk.test/fallback-class';

const isFallback = ({ annotations }: ObjectMeta): boolean =>
  annotations?.[fallbackClassAnnotation] === 'true';

const compare = (a = '', b = ''): number => Number(a > b) - Number(a < b);

/** Returns the newest class that has one of the annotations. Ties go to the first by name. */
export const findDefaultClass = (
  classes: readonly ObjectMeta[],
  defaultAnnotations: readonly string[],
): string | undefined =>
  classes
    .filter(({ annotations }) => defaultAnnotations.some((key) => annotations?.[key] === 'true'))
    .sort(
      (a, b) =>
        Number(isFallback(a)) - Number(isFallback(b)) ||
        compare(b.creationTimestamp, a.creationTimestamp) ||
        compare(a.name, b.name),
    )[0]?.name;
