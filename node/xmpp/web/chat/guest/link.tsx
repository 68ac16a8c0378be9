// SPDX-License-Identifier: Apache-2.0
// The page of a guest's link, for somebody who is not logged in.
import type { Stream } from "../connection/stream";
import { isGuestAddress } from "../model/jid";
import {
  Brand,
  connectWithPassword,
  explain,
  Loading,
  LoginFoot,
  Problem,
  Refused,
  render,
  site,
  StayChoice,
  t,
  useRequest,
  useState,
} from "../shared";
import { accept, addressOf, BadLink, dayOf, look, type Offer } from "./requests";

const LOGIN_WAITS_MS = [0, 500, 2000]; // another node may not have the account yet
const NAME_MAX = 40;

interface Props {
  secret: string;
  /** Without a stream, the page shows the login. */
  done: (stream?: Stream) => void;
}

declare const PasswordCredential: (new (data: object) => Credential) | undefined;

/** Other browsers take the password from the form. */
function offerToStore(id: string, name: string, password: string): void {
  if (typeof PasswordCredential !== "undefined")
    navigator.credentials.store(new PasswordCredential({ id, name, password })).catch(() => {});
}

async function logIn(jid: string, password: string, isKept: boolean): Promise<Stream> {
  let failure: unknown;
  for (const waitMs of LOGIN_WAITS_MS) {
    await new Promise((resolve) => setTimeout(resolve, waitMs));
    try {
      return await connectWithPassword({ jid, clusters: [] }, password, isKept);
    } catch (error) {
      failure = error;
    }
  }
  throw failure;
}

/** The account may exist although this attempt or an earlier one got no answer. The login tells. */
async function join(secret: string, address: string, data: FormData): Promise<Stream> {
  const [name, password] = [data.get("name") as string, data.get("password") as string];
  const failure = await accept(secret, name.trim(), password).then(
    () => undefined,
    (error: Error) => error,
  );
  if (failure instanceof Refused && !(failure instanceof BadLink)) throw failure;
  const stream = await logIn(address, password, data.has("kept")).catch((error: Error) => {
    throw failure ?? error;
  });
  localStorage.setItem("address", address);
  offerToStore(address, name, password);
  return stream;
}

function Fields({ address }: { address: string }) {
  const [isShown, setShown] = useState(false);
  return (
    <>
      <label class="field">
        {t("Your name")}
        <input id="name" name="name" autocomplete="name" maxLength={NAME_MAX} required />
      </label>
      <label class="field">
        {t("Your address for signing in")}
        <input id="username" name="username" autocomplete="username" value={address} readOnly />
      </label>
      <label class="field">
        {t("Choose a password")}
        <input
          id="password"
          name="password"
          {...(isShown ? { type: "text" } : { type: "password" })}
          autocomplete="new-password"
          autocapitalize="none"
          spellcheck={false}
          required
        />
      </label>
      <label class="choice">
        <input type="checkbox" onChange={() => setShown(!isShown)} />
        {t("Show the password")}
      </label>
      <StayChoice />
    </>
  );
}

function Acceptance({
  secret,
  done,
  offer,
  address,
}: Props & { offer: Offer; address: string }) {
  const [{ problem, isBusy }, setOutcome] = useState({ problem: "", isBusy: false });
  const submit = (form: HTMLFormElement) => {
    setOutcome({ problem: "", isBusy: true });
    join(secret, address, new FormData(form)).then(
      (stream) => {
        sessionStorage.removeItem("link");
        sessionStorage.setItem("accepted", JSON.stringify(offer.room)); // for watchLinks()
        done(stream);
      },
      (error) => setOutcome({ problem: explain(error), isBusy: false }),
    );
  };
  return (
    <form
      id="acceptance"
      onSubmit={(event) => {
        event.preventDefault();
        submit(event.currentTarget);
      }}
    >
      <Brand />
      <h1>{offer.roomName}</h1>
      <p>{t("You are invited to this room as a guest, until {0}.", dayOf(offer.until))}</p>
      <Fields address={address} />
      <Problem text={problem} />
      <button type="submit" class="button primary" disabled={isBusy}>
        {t("Join")}
      </button>
      <button id="returning" type="button" class="link" onClick={() => done()}>
        {t("I already have an account here")}
      </button>
      {site.loginNotice && <small id="login-notice">{site.loginNotice}</small>}
    </form>
  );
}

/** A guest may open the link again, as the way back to the room. */
function Invalid({ done, address }: Props & { address: string }) {
  const signIn = (event: Event) => {
    event.preventDefault();
    sessionStorage.removeItem("link");
    if (!isGuestAddress(localStorage.getItem("address") ?? ""))
      localStorage.setItem("address", address);
    done();
  };
  return (
    <form id="invalid" onSubmit={signIn}>
      <Brand />
      <Problem text={new BadLink().message} />
      <p>{t("If you have already accepted it, sign in with your password.")}</p>
      <button type="submit" class="button primary">
        {t("Sign in")}
      </button>
    </form>
  );
}

function LinkPage(props: Props) {
  const [attempt, setAttempt] = useState(0);
  const [, update] = useState(0);
  const { data, problem } = useRequest(String(attempt), async () => ({
    address: await addressOf(props.secret),
    offer: await look(props.secret).catch((error: Error) =>
      error instanceof BadLink ? undefined : Promise.reject(error),
    ),
  }));
  return (
    <main id="login">
      {data?.offer ? (
        <Acceptance {...props} offer={data.offer} address={data.address} />
      ) : data ? (
        <Invalid {...props} address={data.address} />
      ) : problem ? (
        <Problem text={problem}>
          <button class="link" onClick={() => setAttempt(attempt + 1)}>
            {t("Try again")}
          </button>
        </Problem>
      ) : (
        <Loading />
      )}
      <LoginFoot switched={() => update(Date.now())} />
    </main>
  );
}

export function showLink(page: HTMLElement, secret: string): Promise<Stream | undefined> {
  return new Promise((done) => render(<LinkPage secret={secret} done={done} />, page));
}
