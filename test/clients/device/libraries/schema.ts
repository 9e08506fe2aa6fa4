import { buildClientSchema, getIntrospectionQuery, type IntrospectionQuery, printSchema } from 'graphql';
import { z } from 'zod';
import type { TestServer } from '../../../servers/tideline.ts';
import { asAdmin } from '../../adapters/members.ts';

/** The schema of a server, for Relay's compiler. */
export const schemaOf = async (server: TestServer): Promise<string> =>
  printSchema(buildClientSchema(z.custom<IntrospectionQuery>().parse(await asAdmin(server, getIntrospectionQuery()))));
