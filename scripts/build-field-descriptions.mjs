// Extracts the descriptions of Kubernetes types and fields, for `kubectl explain` and the OpenAPI
// documents, into dist/bundle/field-texts.json. They come from the doc comments of
// @kubernetes/client-node. That package has none for fields of a named type, so those come from
// kubernetes-types, which describes an older Kubernetes release.
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { findModelPackage, stableModelFile } from './model-package.mjs';
import { fromRoot, readManifest } from './project.mjs';

/** @typedef {[description: string, fields: Record<string, string>]} Model */

const primaryPackage = findModelPackage().directory;
const fallbackPackage = 'node_modules/kubernetes-types';
export const descriptionPackages = [primaryPackage, fallbackPackage];

const target = fromRoot('dist/bundle/field-texts.json');

/** Matches a one-line doc comment of client-node and the class or field that follows it. */
const primaryComment = /\/\*\*\n\s*\* (.*)\n\s*\*\/\n\s*(?:export declare class|'([^']+)'\??:)/g;

/** Matches a doc comment of kubernetes-types and the field that follows it, or a type's name. */
const fallbackComment =
  /\/\*\*\s+((?:(?!\*\/)[^])*?)\s+\*\/\n +(?:readonly )?"?([\w$-]+)"?\??:|^export interface (\w+)/gm;

/** For some fields client-node has no description, or describes the field's type instead. */
const unusableDescription = /^(?:IntOrString|MicroTime) is |^$/;

/** The first line of the file names the package versions, and it is rebuilt when they change. */
export function buildFieldDescriptions() {
  const versions = descriptionPackages
    .map(readManifest)
    .map(({ name, version }) => `${name} ${version}`)
    .join(' and ');
  const header = `{"from":"${versions}, Apache-2.0: see THIRD_PARTY_LICENSES",\n"models":`;
  if (existsSync(target) && readFileSync(target, 'utf8').startsWith(header)) return;

  const directory = `${primaryPackage}/dist/gen/models`;
  /** @type {Record<string, Model>} */
  const models = {};
  for (const file of readdirSync(fromRoot(directory))) {
    if (!stableModelFile.test(`dist/gen/models/${file}`)) continue;
    const model = parseModel(readFileSync(fromRoot(directory, file), 'utf8'));
    const [description, fields] = model;
    if (description !== '' || Object.keys(fields).length > 0)
      models[file.replace('.d.ts', '')] = model;
  }
  addFallbackDescriptions(models);
  writeFileSync(target, `${header}${JSON.stringify(models)}}\n`);
}

/**
 * @param {string} declaration
 * @returns {Model}
 */
function parseModel(declaration) {
  /** @type {Model} */
  const model = ['', {}];
  for (const [, comment = '', field] of declaration.matchAll(primaryComment)) {
    const description = comment.replace(/\\(['"])/g, '$1');
    if (field === undefined) model[0] = description;
    else model[1][toJsonName(field)] = description;
  }
  return model;
}

/**
 * client-node writes `_default` for a reserved word and `x_kubernetes_map_type` for a name with
 * hyphens.
 *
 * @param {string} field
 */
const toJsonName = (field) =>
  field.startsWith('x_kubernetes_') ? field.replaceAll('_', '-') : field.replace(/^_/, '');

/**
 * kubernetes-types has one file for each group and version, such as apps/v1.d.ts.
 *
 * @param {Record<string, Model>} models
 */
function addFallbackDescriptions(models) {
  for (const group of readdirSync(fromRoot(fallbackPackage), { withFileTypes: true })) {
    if (!group.isDirectory()) continue;
    for (const file of readdirSync(fromRoot(fallbackPackage, group.name))) {
      const version = capitalize(file.replace('.d.ts', ''));
      const declaration = readFileSync(fromRoot(fallbackPackage, group.name, file), 'utf8');
      /** @type {Model[1] | undefined} */
      let fields;
      for (const [, comment = '', field = '', kind] of declaration.matchAll(fallbackComment)) {
        if (kind !== undefined)
          fields = (models[capitalize(group.name) + version + kind] ?? models[version + kind])?.[1];
        else if (fields !== undefined && unusableDescription.test(fields[field] ?? ''))
          fields[field] = comment.replace(/^ *\* ?/gm, '');
      }
    }
  }
}

/** @param {string} word */
const capitalize = (word) => word.charAt(0).toUpperCase() + word.slice(1);
