// The finalizers that keep claims, volumes and their classes for as long as somebody uses them: admission puts them on, and their
// controllers take them off.

/** By plural. */
export const storageFinalizers: Readonly<Record<string, string>> = {
  persistentvolumeclaims: 'kubernetes.io/pvc-protection',
  persistentvolumes: 'kubernetes.io/pv-protection',
  volumeattributesclasses: 'kubernetes.io/vac-protection',
};
