// Loads schemas for the custom resources whose CRDs are not among the checked files, and adds them
// to the catalog of known kinds. For a Certificate of cert-manager, for example:
//
// 1. Each file, directory or URL of --crds is searched for the Certificate's CRD.
// 2. If the kind is still unknown, each --schema-location is tried in turn, as for
//    `cert-manager.io/certificate_v1.json`. A missing file, a 404 or a response that is not JSON
//    leads to the next location. Any other failure is an error of the run.
import { existsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { getObject, getString } from '../../apiserver/apimachinery/field-accessors.ts';
import { parseJson } from '../../apiserver/apimachinery/json/json.ts';
import {
  parseApiVersion,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import {
  decodeText,
  readDocuments,
  toManifests,
} from '../../apiserver/apimachinery/manifest-reader.ts';
import { checkObject } from '../../client/diagnostics/check-object.ts';
import type { KindCatalog, KindName } from '../../client/diagnostics/kind-catalog.ts';
import { resemblesManifest } from '../../client/diagnostics/type-fields.ts';
import { isTypoOf } from '../../client/diagnostics/unknown-kind.ts';
import { Subject } from '../../client/diagnostics/wording.ts';
import { errorMessage } from '../../runtime/text/error-message.ts';
import { inParallel } from '../../runtime/concurrency/in-parallel.ts';
import { download, isHttpUrl } from '../../runtime/net/download.ts';
import { hideUrlSecrets } from '../../runtime/text/sanitize.ts';
import { readInputFile } from '../../runtime/files/read-input.ts';
import { splitPathPattern } from '../repository/files/path-pattern.ts';
import { leadsOut } from '../repository/files/root.ts';
import {
  DownloadCache,
  DownloadPendingError,
  WrongContentError,
  type Download,
} from './download-cache.ts';
import { findManifests } from './collect-inputs.ts';
import { toStructuralSchema } from './json-schema.ts';
import { expandSchemaLocation } from './schema-location.ts';
import type { CombinedOptions } from './settings.ts';

export interface SchemaSources {
  readonly crds: readonly string[];
  readonly schemaLocation: readonly string[];
  /**
   * The repository root that an option's files must stay inside. Only an option from
   * .frontdesk.yaml has an entry.
   */
  readonly bounds?: CombinedOptions['bounds'];
  /**
   * The value of --kubernetes-version, such as `1.32.4`. The catalog knows only `1.32`, but the
   * path of a schema may have the patch version.
   */
  readonly kubernetesVersion: string | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Whether the search of a --crds directory may run git. Default: true. */
  readonly mayRunGit?: boolean;
  /** Replaces the default, which waits for the server. An editor downloads in the background. */
  readonly download?: Download;
}

export interface LoadProblems {
  /** A message for each source that could not be read. */
  readonly errors: readonly string[];
  readonly warnings: readonly string[];
  /** Whether an editor is still downloading a file, so that it must check again later. */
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
  sources: SchemaSources,
): Promise<LoadProblems> {
  const { crds, schemaLocation, bounds = {}, signal, mayRunGit = true } = sources;
  const errors: string[] = [];
  const warnings = new Set<string>();
  const cache = new DownloadCache({
    download: sources.download ?? ((url) => download(url, { signal })),
    onWarning: (message) => warnings.add(message),
  });
  const listMissing = (): KindName[] =>
    wanted.filter(({ apiVersion, kind }) => catalog.find(apiVersion, kind) === undefined);
  for (const source of crds) {
    try {
      for (const crd of await readCrds(source, cache, { mayRunGit, repositoryRoot: bounds.crds }))
        if (listMissing().some((name) => definesKindDespiteTypo(crd, name))) addCrd(catalog, crd);
    } catch (error) {
      // An editor is still downloading this source, and checks again when it has arrived.
      if (error instanceof DownloadPendingError) continue;
      errors.push(`cannot read the CRDs of ${source}: ${errorMessage(error)}`);
    }
  }
  errors.push(...findMissingLocations(schemaLocation));
  const kindsToLookUp = listMissing().filter((name) => mayHaveSchema(name, catalog));
  errors.push(...(await loadFromLocations(catalog, kindsToLookUp, sources, cache)));
  return {
    errors: [...new Set(errors.map(hideUrlSecrets))],
    warnings: [...warnings],
    hasPendingDownloads: cache.hasPendingDownloads,
  };
}

/**
 * Adds each kind's schema from the first --schema-location that has one. Resolves to the errors.
 */
async function loadFromLocations(
  catalog: KindCatalog,
  kinds: readonly KindName[],
  { schemaLocation, bounds = {}, kubernetesVersion = catalog.release.name }: SchemaSources,
  cache: DownloadCache,
): Promise<string[]> {
  const errors: string[] = [];
  // A server that is down fails for every kind, and one message is enough.
  const reportedReasons = new Set<string>();
  const loadKind = async (name: KindName): Promise<void> => {
    const groupVersionKind = { ...parseApiVersion(name.apiVersion), kind: name.kind };
    const locations = schemaLocation.flatMap((template) =>
      expandSchemaLocation(template, groupVersionKind, kubernetesVersion),
    );
    for (const location of locations) {
      try {
        const schema = await readSchema(location, cache, bounds.schemaLocation);
        if (schema === undefined) continue;
        catalog.addSchema(name, schema);
        return;
      } catch (error) {
        // An editor is still downloading this location, which takes precedence over the later ones.
        if (error instanceof DownloadPendingError) return;
        const reason = errorMessage(error);
        const isRepeatedServerError = isHttpUrl(location) && reportedReasons.has(reason);
        if (!isRepeatedServerError) errors.push(`cannot read the schema ${location}: ${reason}`);
        reportedReasons.add(reason);
        return;
      }
    }
  };
  await inParallel(kinds, loadKind, maxParallelDownloads);
  return errors;
}

/** Returns an error for each local --schema-location whose directory does not exist. */
const findMissingLocations = (templates: readonly string[]): string[] =>
  templates
    .filter((template) => !isHttpUrl(template))
    .map(fixedDirectoryOf)
    .filter((directory) => !existsSync(directory))
    .map((directory) => `the schema location ${directory} does not exist`);

/** Returns the directory before the first variable: `schemas` for `schemas/{{.Group}}/a.json`. */
function fixedDirectoryOf(template: string): string {
  // `literal` is the template's leading part that exists on the disk. A `{{` in it is plain text.
  const { literal, pattern } = splitPathPattern(template);
  // `schemas/{{.Group}}/a.json` first becomes `schemas/name`. Without the dummy name, `dirname`
  // would remove `schemas` too.
  return dirname(literal + pattern.replace(/\{\{.*/s, 'name'));
}

/**
 * Whether a CRD defines the wanted kind, allowing for a typo. An object with the kind `Certifcate`
 * thus loads the CRD of Certificate, and gets a hint. `isTypoOf` is also true for equal names.
 */
const definesKindDespiteTypo = (crd: KubeObject, { apiVersion, kind }: KindName): boolean =>
  isTypoOf(kind, getString(crd, 'spec', 'names', 'kind')) &&
  getString(crd, 'spec', 'group') === parseApiVersion(apiVersion).group;

/** Whether to look up a schema for a kind that the catalog lacks in this version. */
function mayHaveSchema({ apiVersion, kind }: KindName, { resources }: KindCatalog): boolean {
  // The names become part of a path or URL, so `../` must not pass. `cert-manager.io/v1 Issuer`
  // passes. `apps/v1 Widget` does not, because the group of a CRD has a dot.
  const isSafeName = /^[\w-]+(?:\.[\w-]+)+\/\w+ [\w-]+$/.test(`${apiVersion} ${kind}`);
  if (!isSafeName) return false;
  // If the catalog knows the kind in another version, then this version is not served. An old
  // schema, such as that of Ingress in `networking.k8s.io/v1beta1`, must not make the object pass.
  const { group } = parseApiVersion(apiVersion);
  return !resources.some((it) => it.kind === kind && it.group === group);
}

async function readCrds(
  source: string,
  cache: DownloadCache,
  { mayRunGit, repositoryRoot }: { mayRunGit: boolean; repositoryRoot: string | undefined },
): Promise<KubeObject[]> {
  const requireSome = (crds: KubeObject[]): KubeObject[] => {
    if (crds.length === 0) throw new Error('it has none');
    return crds;
  };
  if (isHttpUrl(source)) return cache.get(source, (text) => requireSome(parseCrds(text, source)));
  const files = await findManifests(source, mayRunGit);
  return requireSome(files.flatMap((file) => parseCrds(readInside(repositoryRoot, file), file)));
}

/**
 * Reads a file, which must be inside `repositoryRoot` if that is given. A path from the settings
 * file is untrusted, and a glob or a symbolic link could lead it out of the repository.
 */
function readInside(repositoryRoot: string | undefined, file: string): string {
  if (repositoryRoot !== undefined && leadsOut(repositoryRoot, file))
    throw new Error('it leaves the repository');
  return decodeText(readInputFile(file));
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
  repositoryRoot: string | undefined,
): Promise<JsonObject | undefined> {
  if (isHttpUrl(location)) return cache.find(location, parseResponse);
  if (!existsSync(location) || statSync(location).isDirectory()) return undefined;
  return toStructuralSchema(parseJson(readInside(repositoryRoot, location)));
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
