// Reads the annotation `frontdesk.test/ignore`, which accepts findings about its object. Its value
// is a comma-separated list of --ignore patterns, such as `missing-secret,missing-class`.
import { valueAt } from '../../../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { errorMessage } from '../../../../runtime/text/error-message.ts';
import { ignoreAnnotation } from '../../../../simulation/behaviors/admission.ts';
import type { IgnorableNames } from '../moments.ts';
import type { Problem } from '../rule.ts';
import { parseIgnorePattern, type IgnorePattern } from './ignore-pattern.ts';

/**
 * The annotation may be on the object itself, on its Pod template, or on that of a CronJob. Many
 * charts let their users annotate only the template.
 */
const annotatedPaths = [[], ['spec', 'template'], ['spec', 'jobTemplate', 'spec', 'template']];

export function readIgnoreAnnotation(
  object: KubeObject | undefined,
  names: IgnorableNames,
): {
  patterns: IgnorePattern[];
  problems: Problem[];
} {
  const values = annotatedPaths
    .map((path) => valueAt(object, [...path, 'metadata', 'annotations', ignoreAnnotation]))
    .filter((value) => typeof value === 'string');
  const patterns: IgnorePattern[] = [];
  const problems: Problem[] = [];
  const patternTexts = values.join(',').match(/[^\s,]+/g) ?? [];
  for (const text of patternTexts) {
    try {
      patterns.push(parseIgnorePattern(text, names));
    } catch (error) {
      const message = `the annotation ${ignoreAnnotation} cannot accept "${text}": ${errorMessage(error)}`;
      problems.push({ message });
    }
  }
  return { patterns, problems };
}
