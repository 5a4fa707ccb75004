// Programs elsewhere that admission asks, as far as a file says how they are reached and what this server shows them. What is registered in
// the cluster itself (webhook configurations) says where it is.
import { isAbsolute } from 'node:path';
import { expectConfiguration } from '../../admission/plugins/optional/configuration.js';
import { text } from '../../kinds/validation/field-accessors.js';
import { invalid, linesOf } from '../../apimachinery/validation/field-error.js';
import { equalJson } from '../../apimachinery/json/json.js';
import type { JsonObject } from '../../apimachinery/kube-object.js';
import {
  placeInKubeconfig,
  usersOfKubeconfig,
  type WebhookCredentials,
} from '../../webhook-client/kubeconfig-endpoint.js';
import type { WebhookPlace } from '../../webhook-client/webhook-client.js';
import { wrongConfiguration } from './config-file.js';

export interface AdmissionPrograms {
  /** Whom ImagePolicyWebhook asks. */
  readonly imagePolicy?: WebhookPlace | undefined;
  /** What is shown to the admission webhook at `host:port`. */
  readonly shownTo?: ((target: string) => WebhookCredentials | undefined) | undefined;
}

const mutating = 'MutatingAdmissionWebhook';
const validating = 'ValidatingAdmissionWebhook';
const version = 'apiserver.config.k8s.io/v1';

/** Throws UsageError. */
export async function readPrograms(
  configurations: ReadonlyMap<string, JsonObject>,
): Promise<AdmissionPrograms> {
  const read = async <T>(
    plugin: string,
    open: (configuration: JsonObject) => Promise<T>,
  ): Promise<T | undefined> => {
    const configuration = configurations.get(plugin);
    try {
      return configuration && (await open(configuration));
    } catch (error) {
      throw wrongConfiguration(plugin, error);
    }
  };
  const users = (configuration: JsonObject) => {
    expectConfiguration(configuration, [version], 'WebhookAdmissionConfiguration');
    const other = configurations.get(mutating) ?? configuration;
    if (!equalJson(configuration, other))
      throw new Error(`it must be configured as ${mutating} is`);
    const path = text(configuration, 'kubeConfigFile');
    // A mistyped field, too, comes out here.
    if (!isAbsolute(path))
      throw new Error(linesOf([invalid('kubeConfigFile', path, 'must be an absolute file path')]));
    return usersOfKubeconfig(path);
  };
  return {
    imagePolicy: await read('ImagePolicyWebhook', (configuration) =>
      placeInKubeconfig(text(configuration, 'imagePolicy', 'kubeConfigFile')),
    ),
    shownTo: (await read(validating, users)) ?? (await read(mutating, users)),
  };
}
