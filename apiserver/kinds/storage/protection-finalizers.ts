// The finalizers that protect PVCs, PVs and VolumeAttributesClasses while they are in use.
// Admission adds them, and the protection controllers remove them.

/** Keyed by plural resource name. */
export const storageProtectionFinalizers: Readonly<Record<string, string>> = {
  persistentvolumeclaims: 'kubernetes.io/pvc-protection',
  persistentvolumes: 'kubernetes.io/pv-protection',
  volumeattributesclasses: 'kubernetes.io/vac-protection',
};
