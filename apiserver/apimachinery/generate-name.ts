// Generates the random suffix of server-generated names, such as those from `generateName`.

/** Omits vowels and easily confused characters. */
export const safeAlphabet = 'bcdfghjklmnpqrstvwxz2456789';
export const suffixLength = 5;

/** `random` must be uniform in [0, 1). */
export function nameSuffix(random: () => number): string {
  let suffix = '';
  while (suffix.length < suffixLength)
    suffix += safeAlphabet[Math.floor(random() * safeAlphabet.length)] ?? 'x';
  return suffix;
}
