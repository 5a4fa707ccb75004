// Reads a YAML document as Kubernetes does. dialect.ts adapts the syntax, js-yaml parses it,
// and builder.ts converts the parser's events to a JSON value.
import { createRequire } from 'node:module';
import type * as JsYaml from 'js-yaml';
import { maxJsonDepth, JsonSyntaxError, parseJson } from '../json/json.ts';
import type { Json } from '../kube-object.ts';
import { YamlBuilder, type YamlOptions } from './builder.ts';
import { toYaml12 } from './dialect.ts';
import { YamlSyntaxError } from './syntax-error.ts';

export { YamlSyntaxError } from './syntax-error.ts';

let jsYaml: typeof JsYaml | undefined;

/** The package is loaded on first use, because it costs 10 ms and most servers never read YAML. */
export const loadJsYaml = (): typeof JsYaml =>
  // Safe because the type is the package's own declaration.
  (jsYaml ??= createRequire(import.meta.url)('js-yaml') as typeof JsYaml);

/** A program that always reads YAML has the package in its bundle, where V8 caches its code. */
export function useBundledJsYaml(bundled: typeof JsYaml): void {
  // The copy has plain properties in place of the bundler's getters.
  jsYaml = { ...bundled };
}

/**
 * Returns the first document of `text`, or null if it is empty. Like kube-apiserver, it ignores
 * later documents; manifest-reader.ts reads files that have several. Throws YamlSyntaxError.
 */
export function parseYamlDocument(text: string, options: YamlOptions = {}): Json {
  const json = parseJsonInYaml(text);
  if (json !== undefined) return json;
  const { firstLine = 1 } = options;
  const source = toYaml12(text, firstLine);
  return new YamlBuilder(source, parseYamlEvents(source, firstLine), loadJsYaml(), options).build();
}

/** Parses YAML 1.2. Throws YamlSyntaxError. */
export function parseYamlEvents(source: string, firstLine: number): JsYaml.Event[] {
  const yaml = loadJsYaml();
  try {
    return yaml.parseEvents(source, { maxDepth: maxJsonDepth });
  } catch (cause) {
    if (!(cause instanceof yaml.YAMLException)) throw cause;
    throw new YamlSyntaxError(firstLine + (cause.mark?.line ?? 0), cause.reason, { cause });
  }
}

/** Matches what is valid in a JSON string but may be an error or a line break in YAML. */
const differsInYaml = /\\[u/]|[\u007f-\u009f\u2028\u2029\ufffe\uffff]/;

/**
 * Programs mostly send JSON, which is also YAML and parses five times as fast. Returns undefined
 * if the text needs the YAML parser.
 */
export function parseJsonInYaml(text: string): Json | undefined {
  if (!text.startsWith('{') || differsInYaml.test(text)) return undefined;
  const duplicates: string[] = [];
  try {
    const value = parseJson(text, { onDuplicate: (path) => duplicates.push(path) });
    return duplicates.length > 0 ? undefined : value;
  } catch (error) {
    if (error instanceof JsonSyntaxError) return undefined;
    throw error;
  }
}
