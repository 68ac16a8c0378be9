<?xml version="1.0" encoding="UTF-8"?>
<!-- For sip_failover.py. One user publishes and subscribes, and then refreshes the subscription,
     the registration and the publication until a response has X-Stop. Run it with -aa. -->
<scenario name="refresh">
  <send retrans="500" start_txn="create"><![CDATA[
    PUBLISH sip:[field0]@im.test SIP/2.0
    Via: SIP/2.0/UDP [local_ip]:[local_port];rport;branch=[branch]
    From: <sip:[field0]@im.test>;tag=[call_number]
    Call-ID: [call_id]
    CSeq: [cseq] PUBLISH
    Max-Forwards: 70
    Expires: 3600
    To: <sip:[field0]@im.test>
    Event: presence
    Content-Type: application/pidf+xml
    Content-Length: [len]

    <presence xmlns="urn:ietf:params:xml:ns:pidf" entity="sip:[field0]@im.test">
    <tuple id="t1"><status><basic>open</basic></status><note>first</note></tuple></presence>
  ]]></send>
  <recv response="200" response_txn="create"><action>
    <ereg regexp=".+" search_in="hdr" header="SIP-ETag:" assign_to="etag"/>
  </action></recv>
  <send retrans="500" start_txn="subscribe"><![CDATA[
    SUBSCRIBE sip:[field0]@im.test SIP/2.0
    Via: SIP/2.0/UDP [local_ip]:[local_port];rport;branch=[branch]
    From: <sip:[field0]@im.test>;tag=[call_number]
    Call-ID: [call_id]
    CSeq: [cseq] SUBSCRIBE
    Max-Forwards: 70
    Expires: 3600
    To: <sip:[field0]@im.test>
    Event: presence
    Contact: <sip:[field0]@[remote_ip]:[remote_port]>
    Content-Length: [len]

  ]]></send>
  <recv response="200" response_txn="subscribe"><action>
    <ereg regexp=".+" search_in="hdr" header="To:" assign_to="to"/>
  </action></recv>

  <label id="again"/>
  <pause milliseconds="20"/>
  <send retrans="500" start_txn="modify"><![CDATA[
    PUBLISH sip:[field0]@im.test SIP/2.0
    Via: SIP/2.0/UDP [local_ip]:[local_port];rport;branch=[branch]
    From: <sip:[field0]@im.test>;tag=[call_number]
    Call-ID: [call_id]
    CSeq: [cseq] PUBLISH
    Max-Forwards: 70
    Expires: 3600
    To: <sip:[field0]@im.test>
    Event: presence
    SIP-If-Match:[$etag]
    Content-Type: application/pidf+xml
    Content-Length: [len]

    <presence xmlns="urn:ietf:params:xml:ns:pidf" entity="sip:[field0]@im.test">
    <tuple id="t1"><status><basic>open</basic></status><note>[cseq]</note></tuple></presence>
  ]]></send>
  <recv response="200" response_txn="modify"><action>
    <ereg regexp=".+" search_in="hdr" header="SIP-ETag:" assign_to="etag"/>
  </action></recv>
  <send retrans="500" start_txn="register"><![CDATA[
    REGISTER sip:[field0]@im.test SIP/2.0
    Via: SIP/2.0/UDP [local_ip]:[local_port];rport;branch=[branch]
    From: <sip:[field0]@im.test>;tag=[call_number]
    Call-ID: [call_id]
    CSeq: [cseq] REGISTER
    Max-Forwards: 70
    Expires: 3600
    To: <sip:[field0]@im.test>
    Contact: <sip:[field0]@[remote_ip]:[remote_port]>
    Content-Length: [len]

  ]]></send>
  <recv response="200" response_txn="register"/>
  <send retrans="500" start_txn="refresh"><![CDATA[
    SUBSCRIBE sip:[field0]@im.test SIP/2.0
    Via: SIP/2.0/UDP [local_ip]:[local_port];rport;branch=[branch]
    From: <sip:[field0]@im.test>;tag=[call_number]
    Call-ID: [call_id]
    CSeq: [cseq] SUBSCRIBE
    Max-Forwards: 70
    Expires: 3600
    To:[$to]
    Event: presence
    Contact: <sip:[field0]@[remote_ip]:[remote_port]>
    Content-Length: [len]

  ]]></send>
  <recv response="200" response_txn="refresh"><action>
    <ereg regexp=".+" search_in="hdr" header="X-Stop:" assign_to="stop"/>
  </action></recv>
  <nop next="last" test="stop"/>
  <nop next="again"/>

  <label id="last"/>
  <send retrans="500" start_txn="last"><![CDATA[
    PUBLISH sip:[field0]@im.test SIP/2.0
    Via: SIP/2.0/UDP [local_ip]:[local_port];rport;branch=[branch]
    From: <sip:[field0]@im.test>;tag=[call_number]
    Call-ID: [call_id]
    CSeq: [cseq] PUBLISH
    Max-Forwards: 70
    Expires: 3600
    To: <sip:[field0]@im.test>
    Event: presence
    SIP-If-Match:[$etag]
    Content-Type: application/pidf+xml
    Content-Length: [len]

    <presence xmlns="urn:ietf:params:xml:ns:pidf" entity="sip:[field0]@im.test">
    <tuple id="t1"><status><basic>open</basic></status><note>last</note></tuple></presence>
  ]]></send>
  <recv response="200" response_txn="last"/>
</scenario>
