// Validates a webhook's `clientConfig`, which has either an HTTPS URL or a Service reference.
import { isReadableUrl } from '../../../apimachinery/webhook-url.js';
import {
  type Fact,
  facts,
  given,
  inTurn,
  optional,
  required,
} from '../../validation/validators.js';
import { isSet } from '../../validation/field-accessors.js';
import { between, textThat } from '../../validation/value-validators.js';

const url: Fact = (value, at) => {
  const given = typeof value === 'string' ? value : '';
  const form = '; desired format: https://host[/path]';
  if (!isReadableUrl(given)) {
    at.required('', `url must be a valid URL: ${given}${form}`);
    return;
  }
  const { protocol, host, username, password, hash, search } = new URL(given);
  if (protocol !== 'https:')
    at.invalid('', protocol.slice(0, -1), `'https' is the only allowed URL scheme${form}`);
  if (host === '') at.invalid('', host, `host must be specified${form}`);
  if (username !== '' || password !== '')
    at.invalid('', username, 'user information is not permitted in the URL');
  if (hash !== '') at.invalid('', hash.slice(1), 'fragments are not permitted in the URL');
  if (search !== '')
    at.invalid('', search.slice(1), 'query parameters are not permitted in the URL');
};

const service = facts({
  name: required('service name is required'),
  namespace: required('service namespace is required'),
  port: given(between(1, 65_535, 'port is not valid: must be between 1 and 65535, inclusive')),
  path: optional(textThat((path) => path.startsWith('/'), "must start with a '/'")),
});

export const webhookClient = inTurn(
  facts((client, at) => {
    if (isSet(client, 'url') === isSet(client, 'service'))
      at.required('', 'exactly one of url or service is required');
  }),
  { url: given(url), service },
);
