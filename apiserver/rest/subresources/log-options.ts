// Validates the query of pods/log (PodLogOptions), before the Pod is looked up.
import { badRequest } from '../../apimachinery/api-error.js';
import {
  forbiddenField,
  invalid,
  invalidObject,
  type FieldError,
} from '../../apimachinery/validation/field-error.js';
import { timeError } from '../../apimachinery/time.js';
import { readInteger } from '../query-options.js';

/** Throws 400 for an unparsable value and 422 for an invalid one. */
export function checkLogOptions(podName: string, query: URLSearchParams): void {
  const sinceSeconds = readInteger(query, 'sinceSeconds');
  const sinceTime = query.get('sinceTime');
  const parseError = sinceTime ? timeError(sinceTime) : undefined;
  if (parseError !== undefined) throw badRequest(parseError);
  const tailLines = readInteger(query, 'tailLines');
  const limitBytes = readInteger(query, 'limitBytes');

  const errors: FieldError[] = [];
  if (tailLines !== undefined && tailLines < 0)
    errors.push(invalid('tailLines', tailLines, 'must be greater than or equal to 0'));
  if (limitBytes !== undefined && limitBytes < 1)
    errors.push(invalid('limitBytes', limitBytes, 'must be greater than 0'));
  if (sinceSeconds !== undefined && sinceTime !== null)
    errors.push(
      forbiddenField('[]', 'at most one of `sinceTime` or `sinceSeconds` may be specified'),
    );
  else if (sinceSeconds !== undefined && sinceSeconds < 1)
    errors.push(invalid('sinceSeconds', sinceSeconds, 'must be greater than 0'));
  // Its feature gate, PodLogsQuerySplitStreams, is off.
  if (query.has('stream')) errors.push(forbiddenField('stream', 'may not be specified'));
  if (errors.length > 0) throw invalidObject({ group: '', kind: 'PodLogOptions' }, podName, errors);
}
