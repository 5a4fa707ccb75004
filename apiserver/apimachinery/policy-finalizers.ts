// The finalizers through which a deletion tells the garbage collector its propagation policy.

export const policyFinalizers = { Orphan: 'orphan', Foreground: 'foregroundDeletion' } as const;

export const isPolicyFinalizer = (name: string): boolean =>
  name === policyFinalizers.Orphan || name === policyFinalizers.Foreground;
