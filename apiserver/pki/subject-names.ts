// Extracts the identity from a certificate subject. All certificate-based decisions use this
// function, because parsers that disagree about a name would allow a bypass.

export interface SubjectNames {
  /** Empty if there is none. If there are several, the last one wins, as in Go. */
  readonly commonName: string;
  readonly organizations: readonly string[];
  /** UIDs distinguish users that have the same name. */
  readonly uids: readonly string[];
}

/** The OID that Kubernetes defines for a user's UID. */
const uidAttribute = '1.3.6.1.4.1.57683.2';

/** `subject` is in Node's format, such as `{ CN: 'a', O: ['b', 'c'] }`. */
export function subjectNames(subject: unknown): SubjectNames {
  const valuesOf = (key: string): readonly string[] => {
    const value: unknown =
      typeof subject === 'object' && subject !== null ? Reflect.get(subject, key) : undefined;
    return [value].flat().filter((item) => typeof item === 'string');
  };
  return {
    commonName: valuesOf('CN').at(-1) ?? '',
    organizations: valuesOf('O'),
    uids: valuesOf(uidAttribute),
  };
}
