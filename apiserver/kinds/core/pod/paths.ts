// Validates paths within volumes, which must be relative and must not contain `..`.
import { format } from '../../validation/value-validators.js';

function backstepErrors(path: string): string[] {
  return path.includes('..') && path.split('/').includes('..') ? ["must not contain '..'"] : [];
}

const escapeErrors = (path: string): string[] => [
  ...(path.startsWith('/') ? ['must be a relative path'] : []),
  ...backstepErrors(path),
];

export const pathWithoutBacksteps = format(backstepErrors);
export const descendingPath = format(escapeErrors);

/** Names that start with `..` are reserved for the kubelet. */
export const localPath = format((path) => [
  ...escapeErrors(path),
  ...(path.startsWith('..') && !path.startsWith('../') ? ["must not start with '..'"] : []),
]);
