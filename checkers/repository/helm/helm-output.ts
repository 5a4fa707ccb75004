// Reads what Helm prints: the objects of `helm template` with their files, and its errors.
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import {
  describeSource,
  ManifestError,
  readDocumentsWithText,
  toManifests,
} from '../../../apiserver/apimachinery/manifest-reader.ts';
import { isCrd } from '../../../client/apply/apply-order.ts';
import { Locator } from '../../../client/diagnostics/locator.ts';
import { toSource, type RenderedManifest, type RenderError } from '../model/rendering.ts';
import { parseFields, type SourceField } from '../files/source-files.ts';
import { portableNameOf } from '../files/working-directory.ts';
import { isTemplateFile, type TemplateFiles } from './template-files.ts';

export interface TemplateOutput {
  /** The chart's objects, including its hooks. */
  readonly manifests: RenderedManifest[];
  /**
   * The CRDs in `crds/`, which Helm installs before it renders the templates, and never upgrades:
   * https://helm.sh/docs/chart_best_practices/custom_resource_definitions/
   */
  readonly directoryCrds: KubeObject[];
  /** All documents, also those that are no manifests. Their `file` is the template. */
  readonly documents: SourceField[];
  /** An error for each template whose output cannot be read as manifests. */
  readonly readErrors: RenderError[];
  /** An error for each document in which one object overwrites another, which Helm accepts. */
  readonly mergeErrors: RenderError[];
  /** The local files that have yielded an object. */
  readonly templateFiles: ReadonlySet<string>;
}

/** `helm template` starts each file with its source, such as `# Source: shop/crds/cart.yaml`. */
const startOfFile = /^(?=# Source: )/m;
const sourceInCrdsDirectory = /^# Source: [^/\n]+(\/charts\/[^/\n]+)*\/crds\//;

/** Helm starts the message of a template's `fail` or `required` with these words. */
export const deliberateFailure = 'execution error at (';

/** Returns the text after `Error: `, without the log lines that Helm prints before it. */
export const errorOf = (stderr: string): string =>
  stderr.slice(Math.max(0, stderr.search(/^Error: /m))).replace(/^Error: /, '');

/** Whether a document has lost an object, as after a missing `---`. */
export const mergesObjects = ({ file, document }: SourceField): boolean =>
  document.overwritesKeys && new Locator(file, document).mergesObjects;

/** `chartName` stands in messages for a template that Helm does not name. */
export function parseTemplateOutput(
  stdout: string,
  templates: TemplateFiles,
  chartName: string,
): TemplateOutput {
  const manifests: RenderedManifest[] = [];
  const directoryCrds: KubeObject[] = [];
  const documents: SourceField[] = [];
  const readErrors: RenderError[] = [];
  const mergeErrors: RenderError[] = [];
  const templateFiles = new Set<string>();
  for (const fileOutput of stdout.split(startOfFile)) {
    const template = /^# Source: (.*)/.exec(fileOutput)?.[1] ?? chartName;
    const position = templates.locate(template);
    const source = isTemplateFile(position) ? portableNameOf(position.file) : template;
    const file = position?.file ?? template;
    try {
      const name = `the output of ${source}`;
      const read = readDocumentsWithText(Buffer.from(fileOutput), name).map((it) => ({
        written: { file, document: it.parsed, path: [], value: it.value },
        objects: toManifests(it.value, describeSource(name, it)).map(({ object }) => object),
      }));
      for (const { written, objects } of read) {
        documents.push(written);
        if (mergesObjects(written)) {
          const message = `${name}: one object overwrites another; separate documents with "---"`;
          mergeErrors.push({ type: 'unspecific', message, source: toSource(position) });
        }
        for (const object of objects) manifests.push({ object, source, position, written });
      }
      const found = read.flatMap(({ objects }) => objects);
      if (sourceInCrdsDirectory.test(fileOutput)) directoryCrds.push(...found.filter(isCrd));
      if (found.length > 0 && isTemplateFile(position)) templateFiles.add(position.file);
    } catch (error) {
      if (!(error instanceof ManifestError)) throw error;
      documents.push(...parseFields(file, fileOutput));
      readErrors.push({ type: 'unspecific', message: error.message, source: toSource(position) });
    }
  }
  return { manifests, directoryCrds, documents, readErrors, mergeErrors, templateFiles };
}

/** Helm 3 logs `skipping unknown hook: "x"`, and Helm 4 `msg="skipping unknown hooks" hookTypes=x`. */
export const listUnknownHooks = (stderr: string): string[] =>
  Array.from(
    stderr.matchAll(/skipping unknown hook(?:: |s" hookTypes=)"?([^"\n]*)/g),
    ([, hook = '']) => hook,
  );
