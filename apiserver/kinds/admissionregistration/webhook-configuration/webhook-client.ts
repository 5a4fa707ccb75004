// Validates a webhook's `clientConfig`, which has either an HTTPS URL or a Service reference.
import { stringOrEmpty } from '../../../apimachinery/kube-object.js';
import { isParsableUrl } from '../../../apimachinery/webhook-url.js';
import {
  type FieldValidator,
  objectValidator,
  ifSet,
  stopAtFirstError,
  ifNonEmpty,
  mustBeNonEmpty,
} from '../../validation/validators.js';
import { isSet } from '../../../apimachinery/field-accessors.js';
import { between, stringWhere } from '../../validation/value-validators.js';

const url: FieldValidator = (value, ctx) => {
  const rawUrl = stringOrEmpty(value);
  const formatHint = '; desired format: https://host[/path]';
  if (!isParsableUrl(rawUrl)) {
    ctx.required('', `url must be a valid URL: ${rawUrl}${formatHint}`);
    return;
  }
  const { protocol, host, username, password, hash, search } = new URL(rawUrl);
  if (protocol !== 'https:')
    ctx.invalid('', protocol.slice(0, -1), `'https' is the only allowed URL scheme${formatHint}`);
  if (host === '') ctx.invalid('', host, `host must be specified${formatHint}`);
  if (username !== '' || password !== '')
    ctx.invalid('', username, 'user information is not permitted in the URL');
  if (hash !== '') ctx.invalid('', hash.slice(1), 'fragments are not permitted in the URL');
  if (search !== '')
    ctx.invalid('', search.slice(1), 'query parameters are not permitted in the URL');
};

const service = objectValidator({
  name: mustBeNonEmpty('service name is required'),
  namespace: mustBeNonEmpty('service namespace is required'),
  port: ifSet(between(1, 65_535, 'port is not valid: must be between 1 and 65535, inclusive')),
  path: ifNonEmpty(stringWhere((path) => path.startsWith('/'), "must start with a '/'")),
});

export const webhookClientConfig = stopAtFirstError(
  objectValidator((client, ctx) => {
    if (isSet(client, 'url') === isSet(client, 'service'))
      ctx.required('', 'exactly one of url or service is required');
  }),
  { url: ifSet(url), service },
);
