#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Table files, bulk jobs, and jobs across a leader change, on three nodes."""
import contextlib
import csv
import functools
import io
import pathlib
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import clusterwork
import grpc
from admin.jobs import add_directory, contacts, document, ended, kill_leader_during, report, user
from cases import case, expect, wait_for
from clusterwork import DEGRADED, OK, REFUSED, USAGE, says
from faults.node_time import move_time
from google.protobuf import descriptor_pb2, message_factory
from release.upgrade_site import admin_call
from server import DOMAIN, ROOT, Cluster, Server
from users.slapd import Slapd, person
from wire import can_sign_in

FLAGS = "HOME CLUSTER,ENABLE USER FOR UNIFIED CM IM AND PRESENCE"


def node():
    return (clusterwork.clusters or [clusterwork.cluster()])[0].nodes[1]


def run(*arguments, stdin=""):
    return node().ctl(*arguments, stdin=stdin, may_fail=True)


def file(content):
    path = node().folder / "table.csv"
    path.write_bytes(content if isinstance(content, bytes) else content.encode())
    return path


@case
def user_import_reads_what_spreadsheets_write():
    for content, accounts, words in (
            ("Username,Password\r\nu1,Owl-7-fly\r\n", {"u1": "Owl-7-fly"}, ()),
            ("password,user\nOwl-7-fly,u2\n", {"u2": "Owl-7-fly"}, ()),
            ("user, password\nu3, Owl-7-fly\n", {"u3": "Owl-7-fly"}, ()),
            ("user;password\r\nu4;Owl-7-fly\r\nu5;Owl,8-fly\r\n",
             {"u4": "Owl-7-fly", "u5": "Owl,8-fly"}, ()),
            ("user\tpassword\r\n김민준\tOwl-7-fly\r\n".encode("utf-16"),
             {"김민준": "Owl-7-fly"}, ()),
            ("user,password,\r\nu6,Owl-7-fly,\r\n,,\r\n", {"u6": "Owl-7-fly"}, ()),
            ("FIRST NAME,USER ID,PASSWORD,DEPARTMENT\r\nU,u7,Owl-7-fly,Sales\r\n",
             {"u7": "Owl-7-fly"},
             ("ignored columns: FIRST NAME, DEPARTMENT",)),
            ("user,password\nCORP\\u8,Owl-7-fly\n", {"u8": "Owl-7-fly"},
             ("without its Windows domain",))):
        says(run("user", "import", file(content)), OK, f"{len(accounts)} users created", *words)
        for name, password in accounts.items():
            expect(can_sign_in(node(), name, password), name, "cannot sign in")


@case
def user_import_refuses_what_it_would_misread():
    before = run("user", "list").stdout
    says(run("user", "import", file('"SamAccountName","DisplayName"\r\n"u9","User Nine"\r\n')),
         REFUSED, "no PASSWORD column")
    says(run("user", "import", file("user,password\nu ten,x\no'neil,x\n")), REFUSED,
         ':2: u ten: an IM address cannot contain " "', "write it as \\27")
    korean = file("user,password\r\n치킨,Owl-7-fly\r\n이서연,Owl-8-fly\r\n".encode("cp949"))
    says(run("user", "import", korean), REFUSED, "line 3 is not UTF-8", "--encoding")
    expect(run("user", "list").stdout == before, "a refused file created users")
    says(run("user", "import", korean, "--encoding", "CP949"), OK, "2 users created")
    expect(can_sign_in(node(), "치킨", "Owl-7-fly"))


@case
def a_spreadsheet_gives_no_wrong_name_and_no_user_for_its_sums():
    path = file("USER ID,FIRST NAME,LAST NAME,Salary\r\nayse,Ayşe,Yıldız,900\r\nTotal,,,16410\r\n"
                .encode("cp1254"))
    says(run("bulk", "insert", path), REFUSED, "line 2 is not UTF-8", "save the file as CSV UTF-8")
    done = run("bulk", "insert", path, "--encoding", "CP1254")
    expect("row of sums" in done.stdout + done.stderr, done.stdout, done.stderr)
    says(run("user", "show", "ayse"), OK, "Ayşe", "Yıldız")
    says(run("user", "show", "total"), REFUSED)


@case
def t3_csv_insert_reports_bad_rows_by_line():
    node().ctl("template", "add", "off", "--home-cluster", "false", "--im-enabled", "false")
    path = file(f"\ufeffFIRST NAME,LAST NAME,USER ID,PASSWORD,PIN,DIRECTORY URI,{FLAGS},"
                "UC SERVICE PROFILE\r\n"
                "Ida,Insert,ida,clear-text-1,1234,ida@corp.test,t,t,\r\n"
                "Bad,Flag,flag,clear-text-2,,,maybe,t,\r\n"
                "No,Name,,clear-text-3,,,t,t,\r\n"
                "Ida,Twice,IDA,,,,t,t,\r\n"
                "Same,URI,same,,,ida@corp.test,t,t,\r\n"
                "No,Profile,profile,,,,t,t,none\r\n"
                "Bad,Password,control,clear-text\x01,,,t,t,\r\n"
                "Ivo,Template,ivo,,,,,,\r\n")
    says(run("bulk", "insert", path, "--template", "none"), REFUSED, "no feature group template")
    job = ended(document(node(), "bulk", "insert", path, "--template", "off"), created=2, failed=6)
    errors = report(job)
    for line, words in {3: "home_cluster", 4: "USER ID cell is empty", 5: "already exists",
                        6: "directory_uri", 7: "profile add none", 8: "password"}.items():
        expect(words in errors[line], line, errors)
    expect(job["ignoredColumns"] == ["PIN"], job)
    says(run("job", "wait", job["name"]), REFUSED, "table.csv:3: error: flag",
         "2 created, 6 failed")
    says(run("job", "list"), OK, job["name"], "insert-users", "8/8")
    ida, ivo = user(node(), "ida"), user(node(), "ivo")
    expect(ida["homeCluster"] and ida["imEnabled"] and ida["lastName"] == "Insert", ida)
    expect(not ivo["homeCluster"] and not ivo["imEnabled"], ivo)
    expect(can_sign_in(node(), "ida", "clear-text-1"))
    stored = b"".join(p.read_bytes() for p in (node().folder / "data/raftdb").glob("*.log"))
    expect(b"ida@corp.test" in stored and b"clear-text" not in stored, "passwords in the Raft log")


@case
def a_file_of_mostly_empty_cells_is_inserted():
    header = ("USER ID,PASSWORD,FIRST NAME,MIDDLE NAME,LAST NAME,DISPLAY NAME,MANAGER USER ID,"
              "DEPARTMENT,TITLE,TELEPHONE NUMBER,MOBILE NUMBER,HOME NUMBER,PAGER NUMBER,MAIL ID,"
              f"DIRECTORY URI,IM ADDRESS,{FLAGS},UC SERVICE PROFILE,ASSIGNED PRESENCE SERVER")
    rows = [str(n) + "," * header.count(",") for n in range(600)]
    job = document(node(), "bulk", "insert", file("\n".join([header, *rows, "600 users"])))
    expect("one cell" in report(ended(job, created=600, failed=1))[602], job)
    says(run("bulk", "insert", file("")), REFUSED, "no header line with a USER ID column")


@case
def t2_bulk_update_changes_only_the_masked_fields():
    node().ctl("ucservice", "add", "imp", "--host", "imp.test")
    node().ctl("profile", "add", "central", "--im-primary", "imp")
    node().ctl("bulk", "insert", file(f"USER ID,DEPARTMENT,TITLE,{FLAGS}\n"
                                      "m1,Mask,Dr,t,t\nm2,mask,Dr,f,f\nm3,Other,Dr,t,t\n"))
    before = {name: user(node(), name) for name in ("m1", "m2", "m3")}
    query = ("bulk", "update", "--where", "department=MA*")
    change = ("--im-enabled", "false", "--service-profile", "central", "--title", "")
    dry = ended(document(node(), *query, *change, "--dry-run"), updated=2)
    expect("im_enabled=false" in report(dry, "update")["m1"], dry)
    expect({name: user(node(), name) for name in before} == before, "a dry run changed users")

    ended(document(node(), *query, "--where", "home_cluster=on", *change), updated=1)
    after = user(node(), "m1")
    expect(after == {**before["m1"], "imEnabled": False, "serviceProfile": "central", "title": "",
                     "version": after["version"]}, after)
    expect([user(node(), n) for n in ("m2", "m3")] == [before["m2"], before["m3"]])
    ended(document(node(), *query, "--where", "home-cluster!=true", "--home-cluster"), updated=1)
    ended(document(node(), *query, "--home-cluster"), unchanged=2)

    says(run(*query, "--service-profile", "none"), REFUSED, "profile add none")
    says(run(*query, "--where", "password=*", "--title", "x"), REFUSED, "cannot be selected by")
    says(run(*query, "--where", "disabled=maybe", "--title", "x"), REFUSED, "true or false")
    says(run("bulk", "update", "--title", "x"), USAGE, "--where or --all")


def export(pattern):
    return node().ctl("bulk", "export-contacts", "-", "--where", f"name={pattern}").stdout


@case
def contact_lists_round_trip():
    names = ("c-ann", "c-ben", "c-o'neil")

    def create():
        node().ctl("bulk", "insert", file("USER ID\n" + "\n".join(names)))
    create()
    job = document(node(), "bulk", "import-contacts", file(
        f'c-ann,{DOMAIN},c-ben,{DOMAIN},"=HYPERLINK(""x"")",Team\n'
        f"c-ann,{DOMAIN},c-ben,{DOMAIN},,+Friends,0\n"
        f"c-ann,{DOMAIN},c-o'neil,{DOMAIN},Ó; Neil,\n"
        f"c-ben,{DOMAIN},far,elsewhere.test,,Far\n"
        f"nobody,{DOMAIN},c-ann,{DOMAIN},,Team\n"
        f"c-ann,{DOMAIN},nobody,not a domain,,Team\n"
        f"c-ann,{DOMAIN},c-ann,{DOMAIN},,Team\n"
        f"c-ben,{DOMAIN},c-ann,{DOMAIN},bell\x07,Team\n"))
    expect(sorted(report(ended(job, created=4, failed=4))) == [5, 6, 7, 8], job)
    wanted = {"c-ben": ("to", '=HYPERLINK("x")', ["+Friends", "Team"]),
              "c-o\\27neil": ("to", "Ó; Neil", [])}
    expect(contacts(node(), "c-ann") == wanted, contacts(node(), "c-ann"))

    first = export("c-*")
    rows = list(csv.reader(io.StringIO(first)))
    expect(rows[0][:2] == ["User ID", "User Domain"] and len(rows) == 5, rows)
    expect(not any(cell.startswith(tuple("=+-@")) for row in rows for cell in row), rows)
    path = node().folder / "contacts.csv"
    says(run("bulk", "export-contacts", path, "--where", "name=c-*"), OK, "4 rows")
    says(run("bulk", "export-contacts", path), USAGE, "File exists")
    ended(document(node(), "bulk", "import-contacts", path), unchanged=4)
    for name in names:
        node().ctl("user", "remove", name, "--yes")
    create()
    ended(document(node(), "bulk", "import-contacts", path), created=4)
    expect(export("c-*") == first and contacts(node(), "c-ann") == wanted, export("c-*"))


@case
def a_long_contact_list_is_exported_in_pages():
    node().add_users("paged")
    rows = [f"paged,{DOMAIN},far{n:03},elsewhere.test,{'n' * 1000},G,100" for n in range(600)]
    ended(document(node(), "bulk", "import-contacts", file("\n".join(rows))), created=600)
    expect(export("paged").splitlines()[1:] == rows, "the export differs")


def submit_users(at, prefix, size):
    """Every 100th line is bad, and every 101st repeats the line before."""
    rows = [f"{prefix}{size}-{n - (n % 101 == 0)},{'x' if n % 100 == 0 else 't'},{prefix}{size}"
            for n in range(2, size + 2)]
    return at.ctl("bulk", "insert", file("\n".join(["USER ID,HOME CLUSTER,DEPARTMENT", *rows])),
                  "--no-wait").stdout.strip()


@case
def each_line_is_applied_once_across_a_leader_change():
    cluster = clusterwork.cluster()
    job, size = kill_leader_during(cluster, lambda at, size: submit_users(at, "once", size))
    bad = [n for n in range(2, size + 2) if n % 100 == 0 or (n % 101 == 0 and n % 100 != 1)]
    ended(job, created=size - len(bad), failed=len(bad))
    expect(sorted(line["line"] for line in job["report"]) == bad, job["report"])

    def submit_update(at, wanted):
        if wanted > size - len(bad):
            at.ctl("job", "wait", submit_users(at, "once", 2 * wanted), may_fail=True)
        return at.ctl("bulk", "update", "--where", "name=once*", "--where", f"title!={wanted}",
                      "--title", wanted, "--no-wait").stdout.strip()
    job, title = kill_leader_during(cluster, submit_update, size - len(bad))
    again = document(node(), "bulk", "update", "--where", "name=once*", "--title", title)
    ended(job, updated=ended(again, unchanged=again["processed"])["processed"])


@case
def an_ldap_sync_continues_after_a_leader_change():
    with contextlib.ExitStack() as servers:
        def submit(at, size):
            slapd = Slapd([person(f"l{size}-{n}") for n in range(size)])
            servers.enter_context(contextlib.closing(slapd)).start()
            add_directory(at, f"d{size}", slapd)
            return at.ctl("ldap", "sync", f"d{size}", "--no-wait").stdout.strip()
        job, size = kill_leader_during(clusterwork.cluster(), submit)
        ended(job, created=size)
        ended(document(node(), "ldap", "sync", f"d{size}"), unchanged=size)


@case
def a_job_continues_in_a_cluster_with_a_witness():
    with contextlib.closing(Cluster(2)) as cluster:
        witness = cluster.add(role="witness")
        cluster.wait_well()
        says(witness.ctl("job", "list", may_fail=True), REFUSED, "witness")
        job, size = kill_leader_during(cluster, lambda at, size: submit_users(at, "w", size))
        expect(job["created"] + job["failed"] == size and job["node"] != witness.name, job)


@case
def a_cancelled_upload_says_so():
    part = {"more": True, "columns": ["name"], "rows": [{"line": 2, "cells": ["never"]}]}
    job = admin_call(node(), "/v1/bulk:insertUsers", part).json()["name"]
    node().ctl("job", "cancel", job)
    answer = admin_call(node(), "/v1/bulk:insertUsers", {**part, "job": job})
    expect(f"job {job} was cancelled" in answer.text, answer.text)


@case
def a_cancelled_job_stops_and_counts_what_it_did():
    size = 3000
    while True:
        done = run("job", "cancel", submit_users(node(), "stop", size), "-o", "json")
        if '"cancelled"' in done.stdout:
            break
        size *= 2
    job = document(node(), "job", "list")["objects"][-1]
    count = document(node(), "bulk", "update", "--where", f"department=stop{size}", "--title", "x",
                     "--dry-run")
    expect(job["state"] == "cancelled" and job["created"] == count["processed"] < size, job, count)
    says(run("job", "cancel", job["name"]), REFUSED, "has already ended")
    says(run("job", "show", "none"), REFUSED, "there is no job none")


@functools.cache
def messages():
    with tempfile.NamedTemporaryFile() as out:
        subprocess.run(["protoc-c", f"--descriptor_set_out={out.name}", "--include_imports", "-I.",
                        "presenced/admin/v1/job.proto"], cwd=ROOT / "proto/rpc", check=True)
        files = descriptor_pb2.FileDescriptorSet.FromString(out.read())
    return message_factory.GetMessages(files.file)


def insert_users(at, **fields):
    """BulkService.InsertUsers through grpcio: the job, or the status code of the refusal."""
    request, reply = (messages()[f"presenced.admin.v1.{n}"] for n in ("BulkRowsRequest", "Job"))
    with grpc.insecure_channel(f"unix:{at.folder}/run/admin.sock") as channel:
        try:
            return channel.unary_unary("/presenced.admin.v1.BulkService/InsertUsers",
                                       request.SerializeToString, reply.FromString)(
                                           request(**fields), timeout=60)
        except grpc.RpcError as refusal:
            return refusal.code()


@case
def an_upload_by_grpc_is_checked():
    for fields in ({"columns": ["title"]}, {"columns": ["name", "name"]},
                   {"columns": ["name", "ldap_id"]},
                   {"columns": ["name"], "rows": [{"cells": ["one-row-too-many"]}] * 501}):
        expect(insert_users(node(), **fields) == grpc.StatusCode.INVALID_ARGUMENT, fields)
    job = insert_users(node(), more=True, columns=["name"], rows=[{"line": 1, "cells": ["g1"]}])
    rows = [{"line": 2, "cells": ["too", "many", "cells"]}, {"line": 3, "cells": ["Dr", "g2"]}]
    other = clusterwork.cluster().nodes[2]
    expect(insert_users(other, job=job.name, columns=["title", "name"], rows=rows).total == 3)
    ended(document(other, "job", "wait", job.name), created=2, failed=1)
    expect(insert_users(other, job=job.name, columns=["name"]) ==
           grpc.StatusCode.FAILED_PRECONDITION)


@case
def abandoned_uploads_fail_and_old_jobs_expire():
    with contextlib.closing(Server(has_clock=True)) as alone:
        job = insert_users(alone.start(), more=True, columns=["name"], rows=[{"cells": ["left"]}])
        move_time(alone, 3600)
        expect("not completed" in ended(document(alone, "job", "wait", job.name),
                                        "failed")["message"])
        says(alone.ctl("check", "jobs", may_fail=True), DEGRADED, job.name, "not completed")
        move_time(alone, 31 * 86400)
        wait_for("expiry", lambda: not document(alone, "job", "list")["objects"], 60)


if __name__ == "__main__":
    sys.exit(cases.main(clusterwork.close))
