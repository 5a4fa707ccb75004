// Adds the CRDs of --crds and the schemas of --schema-location to the catalog.
import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { getObject, getString } from '../../apiserver/apimachinery/field-accessors.js';
import { parseJson } from '../../apiserver/apimachinery/json/json.js';
import {
  parseApiVersion,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../apiserver/apimachinery/kube-object.js';
import {
  decodeText,
  readDocuments,
  toManifests,
} from '../../apiserver/apimachinery/manifest-reader.js';
import { checkObject } from '../../client/diagnostics/check-object.js';
import type { KindCatalog, KindName } from '../../client/diagnostics/kind-catalog.js';
import { resemblesManifest } from '../../client/diagnostics/type-fields.js';
import { isTypoOf } from '../../client/diagnostics/unknown-kind.js';
import { Subject } from '../../client/diagnostics/wording.js';
import { errorMessage } from '../../runtime/error-message.js';
import { inParallel } from '../../runtime/in-parallel.js';
import { download, isHttpUrl } from '../../runtime/net/download.js';
import { hideUrlSecrets } from '../../runtime/sanitize.js';
import { splitPathPattern } from '../repository/files/path-pattern.js';
import { leadsOut } from '../repository/files/root.js';
import {
  DownloadCache,
  DownloadPendingError,
  WrongContentError,
  type Download,
} from './download-cache.js';
import { findManifests } from './collect-inputs.js';
import { toStructuralSchema } from './json-schema.js';
import { expandSchemaLocation } from './schema-location.js';
import type { CombinedOptions } from './settings.js';

export interface SchemaSources {
  readonly crds: readonly string[];
  readonly schemaLocation: readonly string[];
  readonly bounds?: CombinedOptions['bounds'];
  /** The release as the user wrote it, which may have a patch version. */
  readonly kubernetesVersion: string | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly mayRunGit?: boolean;
  /** Replaces the default, which waits for the server. An editor downloads in the background. */
  readonly download?: Download;
}

export interface LoadProblems {
  /** A message for each source that could not be read. */
  readonly errors: readonly string[];
  readonly warnings: readonly string[];
  readonly hasPendingDownloads?: boolean;
}

const crdKind = 'CustomResourceDefinition';
const maxParallelDownloads = 8;

/**
 * Adds the `wanted` kinds to the catalog: from `crds` if possible, and else from `schemaLocation`.
 */
export async function loadSchemas(
  catalog: KindCatalog,
  wanted: readonly KindName[],
  {
    crds,
    schemaLocation,
    bounds = {},
    kubernetesVersion = catalog.release.name,
    signal,
    mayRunGit = true,
    download: downloadFile = (url) => download(url, { signal }),
  }: SchemaSources,
): Promise<LoadProblems> {
  const errors: string[] = [];
  const warnings = new Set<string>();
  const cache = new DownloadCache({
    download: downloadFile,
    onWarning: (message) => warnings.add(message),
  });
  const listMissing = (): KindName[] =>
    wanted.filter(({ apiVersion, kind }) => catalog.find(apiVersion, kind) === undefined);
  for (const source of crds) {
    try {
      for (const crd of await readCrds(source, cache, { mayRunGit, root: bounds.crds }))
        if (listMissing().some((name) => defines(crd, name))) addCrd(catalog, crd);
    } catch (error) {
      if (error instanceof DownloadPendingError) continue;
      errors.push(`cannot read the CRDs of ${source}: ${errorMessage(error)}`);
    }
  }
  errors.push(...findMissingLocations(schemaLocation));
  // A server that is down fails for every kind, and one message is enough.
  const reasons = new Set<string>();
  const load = async (name: KindName): Promise<void> => {
    const parts = { ...parseApiVersion(name.apiVersion), kind: name.kind };
    const locations = schemaLocation.flatMap((template) =>
      expandSchemaLocation(template, parts, kubernetesVersion),
    );
    for (const location of locations) {
      try {
        const schema = await readSchema(location, cache, bounds.schemaLocation);
        if (schema === undefined) continue;
        catalog.addSchema(name, schema);
      } catch (error) {
        if (error instanceof DownloadPendingError) return;
        const reason = errorMessage(error);
        if (!isHttpUrl(location) || !reasons.has(reason))
          errors.push(`cannot read the schema ${location}: ${reason}`);
        reasons.add(reason);
      }
      return;
    }
  };
  const names = listMissing().filter((name) => mayHaveSchema(name, catalog));
  await inParallel(names, load, maxParallelDownloads);
  return {
    errors: [...new Set(errors.map(hideUrlSecrets))],
    warnings: [...warnings],
    hasPendingDownloads: cache.hasPendingDownloads,
  };
}

const findMissingLocations = (templates: readonly string[]): string[] =>
  templates
    .filter((template) => !isHttpUrl(template))
    .map(splitPathPattern)
    .map(({ literal, pattern }) => dirname(literal + pattern.replace(/\{\{.*/s, 'name')))
    .filter((directory) => !existsSync(directory))
    .map((directory) => `the schema location ${directory} does not exist`);

/** Whether a CRD defines the kind, or one with almost that name, which a hint can then suggest. */
const defines = (crd: KubeObject, { apiVersion, kind }: KindName): boolean =>
  isTypoOf(kind, getString(crd, 'spec', 'names', 'kind')) &&
  getString(crd, 'spec', 'group') === parseApiVersion(apiVersion).group;

/**
 * Whether to look up a schema for a kind. Its name must be safe to use in a path. If the kind is
 * known in another version, this version is not served, and an old schema must not make it pass.
 */
const mayHaveSchema = ({ apiVersion, kind }: KindName, { resources }: KindCatalog): boolean =>
  /^[\w-]+(?:\.[\w-]+)+\/\w+ [\w-]+$/.test(`${apiVersion} ${kind}`) &&
  !resources.some((it) => it.kind === kind && it.group === parseApiVersion(apiVersion).group);

async function readCrds(
  source: string,
  cache: DownloadCache,
  { mayRunGit, root }: { mayRunGit: boolean; root: string | undefined },
): Promise<KubeObject[]> {
  const requireSome = (crds: KubeObject[]): KubeObject[] => {
    if (crds.length === 0) throw new Error('it has none');
    return crds;
  };
  if (isHttpUrl(source)) return cache.get(source, (text) => requireSome(parseCrds(text, source)));
  const files = await findManifests(source, mayRunGit);
  return requireSome(files.flatMap((file) => parseCrds(readInside(root, file), file)));
}

/**
 * Reads a file, which must be inside `root` if that is given. A path from the settings is
 * untrusted, and a glob or a symbolic link could lead it out of the repository.
 */
function readInside(root: string | undefined, file: string): string {
  if (root !== undefined && leadsOut(root, file)) throw new Error('it leaves the repository');
  return decodeText(readFileSync(file));
}

function parseCrds(text: string, name: string): KubeObject[] {
  if (!text.includes(crdKind)) return [];
  return readDocuments(Buffer.from(text), name)
    .flatMap(({ value }) => (resemblesManifest(value) ? toManifests(value, name) : []))
    .map(({ object }) => object)
    .filter(({ kind }) => kind === crdKind);
}

/**
 * Validates a CRD and adds it to the catalog. Its metadata and its conversion webhook are ignored:
 * they do not affect the check of an object, and an installer often completes them later.
 */
function addCrd(catalog: KindCatalog, written: KubeObject): void {
  const { apiVersion, kind, metadata } = written;
  const spec = { ...getObject(written, 'spec') };
  delete spec['conversion'];
  const crd = { apiVersion, kind, metadata, spec };
  const subject = new Subject(crd, { holdsSecret: false });
  const resource = catalog.find(crd.apiVersion, crd.kind);
  if (resource === undefined)
    throw new Error(`${subject.label} has the unserved apiVersion ${crd.apiVersion}`);
  const problems = checkObject(subject, {
    catalog,
    resource,
    completeness: 'complete',
    placeholders: [],
  });
  const error = problems.find(
    ({ severity, path }) => severity !== 'warning' && path[0] !== 'metadata',
  );
  if (error !== undefined) throw new Error(error.message);
  catalog.addCrd({ ...crd, metadata: {} });
}

/** Resolves to undefined if the location has no schema. */
async function readSchema(
  location: string,
  cache: DownloadCache,
  root: string | undefined,
): Promise<JsonObject | undefined> {
  if (isHttpUrl(location)) return cache.find(location, parseResponse);
  if (!existsSync(location) || statSync(location).isDirectory()) return undefined;
  return toStructuralSchema(parseJson(readInside(root, location)));
}

function parseResponse(text: string): JsonObject {
  let json: Json;
  try {
    json = parseJson(text);
  } catch (cause) {
    throw new WrongContentError('it is not JSON', { cause });
  }
  return toStructuralSchema(json);
}
