// A lint rule that enforces the order of the layers and the tables of import-table.mjs.
import { dirname, relative, resolve } from 'node:path';
import { layers, root } from '../project.mjs';
import { clientRule, moduleImporters, packageImporters, raftCore } from './import-table.mjs';

/**
 * @param {string} path
 * @param {string} unit
 */
const isInUnit = (path, unit) => path === unit || path.startsWith(`${unit}/`);

/** @param {string} path */
export const isPure = (path) => isInUnit(path, raftCore);

/** @param {string} path */
const findLayer = (path) => layers.findIndex((layer) => isInUnit(path, layer));

/**
 * @param {string} file
 * @param {string[] | undefined} importers Undefined allows every file.
 */
const isAmong = (file, importers) =>
  isInUnit(file, 'test') || (importers?.some((prefix) => file.startsWith(prefix)) ?? true);

/**
 * @param {string} file
 * @param {string} target
 */
function mayImportFile(file, target) {
  if (isPure(file)) return isPure(target);
  if (!isAmong(file, moduleImporters[target])) return false;
  if (isInUnit(file, 'client') && !clientRule.onDemand.some((unit) => isInUnit(file, unit)))
    return clientRule.mayImport.some((unit) => isInUnit(target, unit));
  // Tests and scripts are in no layer, and so have the index -1. No layer may import them.
  return isInUnit(target, 'schemas') || findLayer(target) >= findLayer(file);
}

/**
 * @param {string} file
 * @param {string} name An npm package or a module of Node.js.
 */
function mayImportPackage(file, name) {
  if (isPure(file)) return name === 'node:assert/strict';
  return isAmong(file, packageImporters[name]);
}

/**
 * Returns a path as the tables name it: from the root, and without its extension.
 *
 * @param {string} path
 */
export const toTablePath = (path) =>
  relative(root, path)
    .replaceAll('\\', '/')
    .replace(/\.[cm]?[jt]sx?$/, '');

/** @type {import('./plugin.mjs').Rule} */
export const importBoundaries = {
  meta: {
    type: 'problem',
    schema: [],
    messages: { forbidden: '{{from}} may not import {{to}}. See scripts/lint/import-table.mjs.' },
  },
  create(context) {
    const file = toTablePath(context.filename);

    /** @param {import('./plugin.mjs').Node & { source?: { type: string, value?: unknown } | null }} node */
    function check(node) {
      if (node.source?.type !== 'Literal' || typeof node.source.value !== 'string') return;
      const source = node.source.value;
      const isRelative = source.startsWith('.');
      const target = isRelative ? toTablePath(resolve(dirname(context.filename), source)) : source;
      const isAllowed = isRelative ? mayImportFile(file, target) : mayImportPackage(file, target);
      if (!isAllowed)
        context.report({ node, messageId: 'forbidden', data: { from: file, to: target } });
    }

    return {
      ImportDeclaration: check,
      ExportNamedDeclaration: check,
      ExportAllDeclaration: check,
      ImportExpression: check,
    };
  },
};
