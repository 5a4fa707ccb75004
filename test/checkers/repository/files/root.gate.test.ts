import { resolve, sep } from 'node:path';
import { isInside, isInWorkTree, mayRead } from '../../../../checkers/repository/files/root.ts';

const root = resolve('/shop');

it.each([
  ['', true],
  ['/a.yaml', true],
  ['//a.yaml', true],
  ['/./..', false],
  ['/base/../a.yaml', true],
  ['/..data', true],
  ['/..', false],
  ['/base/../../a.yaml', false],
  ['-private/a.yaml', false],
])('isInside for a directory followed by "%s" is %s', (suffix, expected) => {
  expect(isInside(root, root + suffix.replaceAll('/', sep))).toBe(expected);
});

it.each([
  ['.', true],
  ['..data/a.yaml', true],
  ['.github/a.yaml', true],
  ['..', false],
  ['../shop-private/a.yaml', false],
  ['.git/config', false],
  ['.GIT/config', false],
  ['vendor/lib/.git/config', false],
])('isInWorkTree for %s is %s', (path, expected) => {
  expect(isInWorkTree(root, resolve(root, path))).toBe(expected);
});

it.each([
  ['/base/a.yaml', true, true],
  ['/base/a.yaml', false, false],
  ['/base/.git/config', true, false],
  ['/other/a.yaml', true, false],
  ['/shop/.git/config', false, false],
])('mayRead for %s from /base, with trustsBases %s, is %s', (path, trustsBases, expected) => {
  expect(mayRead({ root, trustsBases }, resolve(path), resolve('/base'))).toBe(expected);
});
