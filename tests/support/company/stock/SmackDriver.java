// SPDX-License-Identifier: Apache-2.0
// Smack with its ReconnectionManager, for the protocol in stock_client.py.

import java.io.FileInputStream;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.Arrays;
import java.util.Objects;
import java.util.Scanner;
import java.util.stream.Collectors;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jivesoftware.smack.ConnectionListener;
import org.jivesoftware.smack.ReconnectionManager;
import org.jivesoftware.smack.SmackConfiguration;
import org.jivesoftware.smack.SmackException;
import org.jivesoftware.smack.XMPPConnection;
import org.jivesoftware.smack.packet.Message;
import org.jivesoftware.smack.packet.Presence;
import org.jivesoftware.smack.packet.PresenceBuilder;
import org.jivesoftware.smack.packet.Stanza;
import org.jivesoftware.smack.packet.StanzaBuilder;
import org.jivesoftware.smack.tcp.XMPPTCPConnection;
import org.jivesoftware.smack.tcp.XMPPTCPConnectionConfiguration;
import org.jivesoftware.smackx.muc.packet.MUCInitialPresence;

public class SmackDriver implements ConnectionListener {
    static void main(String[] args) throws Exception {
        SmackConfiguration.setDefaultReplyTimeout(30_000);
        XMPPTCPConnection connection = new XMPPTCPConnection(XMPPTCPConnectionConfiguration.builder()
            .setXmppAddressAndPassword(args[0], args[1]).setSendPresence(false)
            .setCustomX509TrustManager(trust("ca.pem")).build());
        connection.addConnectionListener(new SmackDriver());
        connection.addStanzaListener(SmackDriver::onStanza, _ -> true);
        connection.addStanzaAcknowledgedListener(stanza -> report("acked", stanza.getStanzaId()));
        ReconnectionManager.getInstanceFor(connection).enableAutomaticReconnection();
        connection.connect().login();
        for (Scanner input = new Scanner(System.in); input.hasNextLine();) {
            try {
                connection.sendStanza(stanzaOf(connection, input.nextLine().split("\t", -1)));
            } catch (SmackException.NotConnectedException error) {
                error.printStackTrace();
            }
        }
        connection.disconnect();
    }

    static X509TrustManager trust(String file) throws Exception {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null);
        store.setCertificateEntry("ca",
            CertificateFactory.getInstance("X.509").generateCertificate(new FileInputStream(file)));
        TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
        factory.init(store);
        return (X509TrustManager) factory.getTrustManagers()[0];
    }

    static Stanza stanzaOf(XMPPConnection connection, String[] command) throws Exception {
        if (command[0].equals("message")) {
            return StanzaBuilder.buildMessage(command[3]).to(command[1])
                .ofType(Message.Type.fromString(command[2])).setBody(command[3]).build();
        }
        PresenceBuilder presence = connection.getStanzaFactory().buildPresenceStanza();
        if (command[0].equals("join")) {
            return presence.to(command[1] + "/" + command[2])
                .addExtension(new MUCInitialPresence(null, -1, 0, -1, null)).build();
        }
        if (!command[1].isEmpty()) {
            presence.to(command[1]);
        }
        if (!command[2].isEmpty()) {
            presence.ofType(Presence.Type.fromString(command[2]));
        }
        if (!command[3].isEmpty()) {
            presence.setMode(Presence.Mode.fromString(command[3]));
        }
        return presence.build();
    }

    static void report(Object... fields) {
        System.out.println(
            Arrays.stream(fields).map(field -> Objects.toString(field, "")).collect(Collectors.joining("\t")));
    }

    static void onStanza(Stanza stanza) {
        switch (stanza) {
            case Message message when message.getType() == Message.Type.error ->
                report("returned", message.getStanzaId());
            case Message message when message.getBody() != null ->
                report("message", message.getFrom(), message.getType(), message.getBody());
            case Presence presence ->
                report("presence", presence.getFrom(), presence.isAvailable() ? null : presence.getType(),
                    presence.getMode() == Presence.Mode.available ? null : presence.getMode(), presence.getStatus());
            default -> { }
        }
    }

    @Override
    public void connecting(XMPPConnection connection) {
        report("connecting");
    }

    @Override
    public void authenticated(XMPPConnection connection, boolean isResumed) {
        if (!isResumed) {
            report("bound");
            try {
                connection.sendStanza(connection.getStanzaFactory().buildPresenceStanza().build());
            } catch (SmackException.NotConnectedException | InterruptedException error) {
                error.printStackTrace();
            }
        }
        report(isResumed ? "resumed" : "online", connection.getUser());
    }

    @Override
    public void connectionClosedOnError(Exception error) {
        error.printStackTrace();
        report("offline");
    }
}
