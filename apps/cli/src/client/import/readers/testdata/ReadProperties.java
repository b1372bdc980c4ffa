import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.*;
import java.util.*;

/** Each line of the input is a file in hex. Prints its sorted keys and values in hex, or "refused". */
public class ReadProperties {
  public static void main(String[] args) throws IOException {
    var hex = HexFormat.of();
    var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line; (line = input.readLine()) != null; ) {
      try {
        var bundle = new PropertyResourceBundle(new ByteArrayInputStream(hex.parseHex(line)));
        var pairs = new TreeSet<String>();
        for (var key : bundle.keySet()) {
          var value = bundle.getString(key);
          pairs.add(hex.formatHex(key.getBytes(UTF_8)) + "=" + hex.formatHex(value.getBytes(UTF_8)));
        }
        System.out.println(String.join(",", pairs));
      } catch (IllegalArgumentException malformed) {
        System.out.println("refused");
      }
    }
  }
}
