// An OIDC provider, and a proxy that ends TLS for the console as an Ingress does. Both listen on loopback.
// The argument is a JSON object of settings. The first line of the output has the two URLs.

import { generateKeyPairSync, randomUUID } from "node:crypto";
import { once } from "node:events";
import { appendFileSync } from "node:fs";
import https from "node:https";
import net from "node:net";
import { text } from "node:stream/consumers";
import tls from "node:tls";
import Provider from "oidc-provider";

const { cert, key, consolePort, client, api, groups, tokenFile } = JSON.parse(process.argv.at(-1));

// The provider's own login page loads a font from the internet.
const LOGIN = `<!doctype html><meta name="viewport" content="width=device-width"><title>Sign in</title>
<form method="post"><label>E-mail <input name="email"></label> <button>Sign in</button></form>`;

async function listen(server) {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return server.address().port;
}

const ingress = tls.createServer({ cert, key }, (browser) => {
  const backend = net.connect(consolePort, "127.0.0.1");
  browser.on("error", () => backend.destroy());
  backend.on("error", () => browser.destroy());
  browser.pipe(backend).pipe(browser);
});
const server = https.createServer({ cert, key });

// For a browser, the two host names are different sites.
const externalUrl = `https://127.0.0.1:${await listen(ingress)}`;
const issuer = `https://localhost:${await listen(server)}`;

const claims = (email) => ({ email, email_verified: true, groups: groups[email] });

const provider = new Provider(issuer, {
  clients: [{ ...client, redirect_uris: [`${externalUrl}/oidc/callback`] }],
  jwks: { keys: [generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ format: "jwk" })] },
  cookies: { keys: [randomUUID()] },
  pkce: { required: () => true },
  claims: { email: ["email", "email_verified"], profile: ["groups"] },
  conformIdTokenClaims: false, // the API server reads the claims from the token, and not from the userinfo endpoint
  findAccount: (_, email) => ({ accountId: email, claims: () => ({ sub: email, ...claims(email) }) }),
  extraTokenClaims: (_, token) => claims(token.accountId),
  features: {
    devInteractions: { enabled: false },
    // As in Entra ID, the scope of an API selects a JWT access token for that API. Other access tokens are opaque.
    resourceIndicators: {
      defaultResource: (context) => (context.oidc.params.scope?.includes(api.scope) ? api.audience : undefined),
      useGrantedResource: () => true,
      getResourceServerInfo: () => ({ ...api, accessTokenFormat: "jwt" }),
    },
  },
});

// The login also grants the requested scopes, so there is no consent page.
provider.use(async (context, next) => {
  if (!context.path.startsWith("/interaction/")) return next();
  if (context.method === "GET") return (context.body = LOGIN);
  const accountId = new URLSearchParams(await text(context.req)).get("email");
  const { params } = await provider.interactionDetails(context.req, context.res);
  const grant = new provider.Grant({ accountId, clientId: params.client_id });
  grant.addOIDCScope(params.scope);
  grant.addResourceScope(api.audience, api.scope);
  const result = { login: { accountId }, consent: { grantId: await grant.save() } };
  context.status = 303;
  context.redirect(await provider.interactionResult(context.req, context.res, result));
});
provider.on("grant.success", (context) => appendFileSync(tokenFile, `${JSON.stringify(context.body)}\n`));
server.on("request", provider.callback());

console.log(JSON.stringify({ issuer, externalUrl }));
