/**
 * Your own HTTP routes, and a sign-in by cookies, go here. Settings are environment variables, which all
 * commands also read from .env and .env.local.
 */
import { defineServer } from 'tideline/server';

export default defineServer({});
