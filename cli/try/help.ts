// The text of `frontdesk try --help`, apart from its flags.
import type { CommandHelp } from '../command.js';

export const tryHelp: CommandHelp = {
  examples: [['Check the manifests in a file.', 'frontdesk try -f manifests/examples/web.yaml']],
};
