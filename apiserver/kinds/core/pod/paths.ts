// Validates paths within volumes, which must be relative and must not contain `..`.
import { stringFormat } from '../../validation/value-validators.ts';

function backstepErrors(path: string): string[] {
  return path.includes('..') && path.split('/').includes('..') ? ["must not contain '..'"] : [];
}

const escapeErrors = (path: string): string[] => [
  ...(path.startsWith('/') ? ['must be a relative path'] : []),
  ...backstepErrors(path),
];

export const pathWithoutBacksteps = stringFormat(backstepErrors);
export const descendingPath = stringFormat(escapeErrors);

/** Names that start with `..` are reserved for the kubelet. */
export const localPath = stringFormat((path) => [
  ...escapeErrors(path),
  ...(path.startsWith('..') && !path.startsWith('../') ? ["must not start with '..'"] : []),
]);
