// Finds out how Flux starts from a repository: by `flux bootstrap`, or by the Flux Operator.
// https://fluxcd.io/flux/installation/bootstrap/
// https://fluxcd.control-plane.io/operator/flux-sync/
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { stringOrEmpty, type Json } from '../../../apiserver/apimachinery/kube-object.ts';
import { maxBy } from '../../../runtime/collections/collections.ts';
import { isInside, leadsOut, resolveInside, resolveLinks, withParents } from '../files/root.ts';
import {
  parseFields,
  readText,
  selectFields,
  selectString,
  type SourceField,
} from '../files/source-files.ts';
import { withinSource } from '../flux/flux-sources.ts';
import { hasNamedSegment } from '../model/checkout.ts';

/** All paths are real ones. */
export interface Bootstrap {
  /** Whether the repository shows where its clusters start. */
  readonly isBootstrapped: boolean;
  /** The files with a Kustomization `flux-system` whose path is in this repository. */
  readonly startFiles: ReadonlySet<string>;
  /** The names of the sources and the Kustomizations that Flux creates itself. */
  readonly syncNames: readonly string[];
  /** The directories that a FluxInstance applies. */
  readonly syncedDirectories: readonly string[];
  /** The directory that the repository seems to publish as the OCIRepository `flux-system`. */
  readonly publishedDirectory: string | undefined;
}

export const isBootstrapKustomization = (object: Json | undefined): boolean =>
  getString(object, 'kind') === 'Kustomization' &&
  getString(object, 'metadata', 'name') === 'flux-system';

/** The sync of a FluxInstance, and the same in the values of the chart flux-instance. */
const syncPaths = ['spec.sync', 'spec.values.instance.sync', 'instance.sync'];

/** Matches the name in `metadata`, but not that in the `sourceRef` which most Kustomizations have. */
const bootstrapName = /\bmetadata\b(?:(?!\bspec\b)[^]){0,500}?\bname\W+flux-system\b/;

/** Most files do not match, and are not parsed. */
const readMatching = (files: Iterable<string>, sign: RegExp): SourceField[] =>
  [...files].flatMap((file) => {
    const text = readText(file);
    return sign.test(text) && !text.includes('openAPIV3Schema') ? parseFields(file, text) : [];
  });

export function findBootstrap(
  root: string,
  files: readonly string[],
  { deliveries, sources }: Record<'deliveries' | 'sources', ReadonlySet<string>>,
): Bootstrap {
  // An artifact may be any directory above the file that names one of its paths.
  const listBases = ({ file, value }: SourceField): string[] =>
    withParents(dirname(file)).filter((base) => {
      const path = join(base, stringOrEmpty(value));
      return (
        hasNamedSegment(stringOrEmpty(value)) &&
        isInside(root, base) &&
        !leadsOut(root, path) &&
        existsSync(path)
      );
    });
  const ofChart = files
    .filter((it) => it.includes('flux-instance'))
    .flatMap((it) => resolveInside(root, it) ?? []);
  const syncs = readMatching([...sources, ...ofChart], /\bsync\b/).flatMap((it) =>
    syncPaths.flatMap((path) => selectFields(it, path)),
  );
  const syncedDirectories = syncs
    .flatMap((it) => selectFields(it, 'path'))
    .flatMap((at) =>
      listBases(at)
        .slice(-1)
        .map((base) => resolveLinks(join(base, stringOrEmpty(at.value)))),
    );
  const bases = readMatching(deliveries, /OCIRepository/)
    .filter((it) => selectString(it, 'spec.sourceRef.kind') === 'OCIRepository')
    .filter((it) => selectString(it, 'spec.sourceRef.name') === 'flux-system')
    .flatMap((it) => selectFields(it, 'spec.path'))
    .flatMap(listBases);
  // An example or a fixture has the bootstrap of another repository.
  const hasLocalPath = ({ value }: SourceField): boolean =>
    existsSync(join(root, withinSource(getString(value, 'spec', 'path').replace(/[^/]*\$.*/, ''))));
  const starts = readMatching(deliveries, bootstrapName).filter(
    (it) =>
      isBootstrapKustomization(it.value) &&
      selectString(it, 'spec.sourceRef.name') !== '' &&
      hasLocalPath(it),
  );
  return {
    isBootstrapped: syncedDirectories.length + starts.length > 0,
    startFiles: new Set(starts.map(({ file }) => file)),
    syncNames: ['flux-system', ...syncs.flatMap((it) => selectString(it, 'name') || [])],
    syncedDirectories: [...new Set(syncedDirectories)],
    publishedDirectory: maxBy([...Map.groupBy(bases, (it) => it)], ([, uses]) => uses.length)?.[0],
  };
}
