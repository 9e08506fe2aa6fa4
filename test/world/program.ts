/** The code that a server of the world runs. test/releases/in-world.ts has the same parts of a former release. */
import { checkDefinitions } from '../../definitions/check.ts';
import { readableFormats } from '../../replica/log/formats.ts';
import { openReplica } from '../../replica/running/running-replica.ts';
import { readConfiguration } from '../../server/config/configuration.ts';
import { openTideline } from '../../server/tideline.ts';

export const presentProgram = { checkDefinitions, readableFormats, openReplica, readConfiguration, openTideline };

export type Program = typeof presentProgram;
