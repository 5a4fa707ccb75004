// Validates paths within volumes, which must be relative and must not contain `..`.
import { format } from '../../validation/value-validators.js';

function backsteps(path: string): string[] {
  return path.includes('..') && path.split('/').includes('..') ? ["must not contain '..'"] : [];
}

const outside = (path: string): string[] => [
  ...(path.startsWith('/') ? ['must be a relative path'] : []),
  ...backsteps(path),
];

export const pathWithoutBacksteps = format(backsteps);
export const descendingPath = format(outside);

/** Names that start with `..` are reserved for the kubelet. */
export const localPath = format((path) => [
  ...outside(path),
  ...(path.startsWith('..') && !path.startsWith('../') ? ["must not start with '..'"] : []),
]);
