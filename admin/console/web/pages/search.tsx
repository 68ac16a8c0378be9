// SPDX-License-Identifier: Apache-2.0
// The search box of every page. It suggests users; Enter opens the only match, or the list of all matches.
import { useState } from "preact/hooks";
import { formatCount, t } from "../core/i18n";
import { href } from "../core/links";
import { useLoad } from "../core/live";
import { findUsers, SUGGESTIONS, UserSummary } from "../ui/person";
import { ProblemNotice, Search } from "../ui/widgets";
import { NoUserFound } from "./logins";
import { LoginState } from "./users";

function Suggestions({ search, close }: { search: string; close: () => void }) {
  const { data, problem } = useLoad(search, () => findUsers(search), []);
  if (!data && !problem) return null;
  return (
    <div class="suggestions" onClick={close}>
      <ProblemNotice problem={problem} />
      {data?.users.map((user) => (
        <a href={href("user", user.user)}>
          <UserSummary user={user} />
          <LoginState state={user.state} />
        </a>
      ))}
      {data?.users.length === 0 && (
        <p>
          <NoUserFound search={search} />
        </p>
      )}
      {Number(data?.total) > SUGGESTIONS && (
        <a href={href("users", search)}>{t("Show all {0}", formatCount(data?.total ?? 0))}</a>
      )}
    </div>
  );
}

export function UserSearch() {
  const [search, setSearch] = useState("");
  const [round, setRound] = useState(0);
  const close = () => {
    setSearch("");
    setRound(round + 1); // a new, empty input
  };
  const submit = async (form: HTMLFormElement) => {
    const text = form.querySelector("input")?.value.trim() ?? "";
    const users = await findUsers(text).then(
      (found) => found.users,
      () => [],
    );
    location.hash = users.length === 1 ? href("user", users[0]?.user) : href("users", text);
    close();
  };
  return (
    <form
      role="search"
      class="finder"
      onKeyDown={(e) => e.key === "Escape" && close()}
      onSubmit={(e) => {
        e.preventDefault();
        void submit(e.currentTarget);
      }}
    >
      <Search
        key={round}
        name={t("Find a user by name, mail address or number")}
        search={setSearch}
      />
      {search && <Suggestions search={search} close={close} />}
    </form>
  );
}
