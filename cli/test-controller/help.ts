// The text of `frontdesk test-controller --help`, apart from its flags.
import type { CommandHelp } from '../command.js';

export const testControllerHelp: CommandHelp = { examples: [] };
