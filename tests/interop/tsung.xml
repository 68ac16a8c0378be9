<?xml version="1.0"?>
<!DOCTYPE tsung SYSTEM "/usr/share/tsung/tsung-1.0.dtd">
<!-- SPDX-License-Identifier: Apache-2.0
     People who come, look who is there, talk to each other, and go. What has a dollar is
     filled in by tsung.py. -->
<tsung loglevel="notice" version="1.0">
  <clients>
    <client host="localhost" use_controller_vm="true" maxusers="$people"/>
  </clients>
  <servers>
    <server host="$address" port="5222" type="tcp"/>
  </servers>
  <load>
    <arrivalphase phase="1" duration="$seconds" unit="second">
      <users arrivalrate="$rate" unit="second"/>
    </arrivalphase>
  </load>
  <options>
    <option type="ts_jabber" name="global_number" value="5"/>
    <option type="ts_jabber" name="userid_max" value="$people"/>
    <option type="ts_jabber" name="domain" value="$domain"/>
    <option type="ts_jabber" name="username" value="u"/>
    <option type="ts_jabber" name="passwd" value="owls-fly-"/>
  </options>
  <sessions>
    <session probability="100" name="talk" type="ts_jabber" bidi="true">
      <request><jabber type="connect" ack="local"/></request>
      <request><jabber type="starttls" ack="bidi_ack"/></request>
      <request><jabber type="connect" ack="local"/></request>
      <transaction name="sign_in">
        <request><jabber type="auth_sasl" ack="local"/></request>
        <request><jabber type="connect" ack="local"/></request>
        <request><jabber type="auth_sasl_bind" ack="local"/></request>
        <request><jabber type="auth_sasl_session" ack="local"/></request>
      </transaction>
      <request><jabber type="presence:initial" ack="no_ack"/></request>
      <thinktime value="1"/>
      <transaction name="roster">
        <request><jabber type="iq:roster:get" ack="local"/></request>
      </transaction>
      <for from="1" to="5" var="line">
        <request><jabber type="chat" ack="no_ack" size="64" destination="online"/></request>
        <thinktime value="1"/>
      </for>
      <request><jabber type="close" ack="no_ack"/></request>
    </session>
  </sessions>
</tsung>
